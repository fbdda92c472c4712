now: 2027-01-05T03:44:55Z
cluster: cluster
