now: 2026-12-29T13:25:15Z
cluster: cluster
alert: alert.json
question: why are all payments in wisteria declined?
