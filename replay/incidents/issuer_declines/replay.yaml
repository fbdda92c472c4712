now: 2026-12-27T01:05:46Z
cluster: cluster
alert: alert.json
question: why are all payments in wisteria declined?
