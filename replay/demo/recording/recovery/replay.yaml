now: 2026-12-29T13:30:57Z
cluster: cluster
