now: 2026-12-27T01:05:46Z
cluster: cluster
question: why are all payments in wisteria declined?
