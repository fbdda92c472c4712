now: 2026-12-26T08:43:30Z
cluster: cluster
