now: 2026-12-31T12:21:02Z
cluster: cluster
