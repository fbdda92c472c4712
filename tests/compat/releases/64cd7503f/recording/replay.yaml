now: 2027-01-09T17:20:30Z
cluster: cluster
