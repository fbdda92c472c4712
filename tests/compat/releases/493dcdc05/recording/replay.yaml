now: 2027-01-02T22:44:08Z
cluster: cluster
