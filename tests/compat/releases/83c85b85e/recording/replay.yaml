now: 2027-01-03T16:46:02Z
cluster: cluster
