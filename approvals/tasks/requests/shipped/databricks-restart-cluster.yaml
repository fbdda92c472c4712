# The token needs CAN RESTART on the listed clusters.
description: Restart a running Databricks cluster. Everything that runs on it is interrupted.
parameters:
  cluster: {description: the cluster's id, pattern: '[\w-]+'}
listed: [cluster]
call:
  method: POST
  path: /api/2.1/clusters/restart
  body: {cluster_id: "{cluster}"}
  statuses: [200]
target:
  reads:
    - path: /api/2.1/clusters/get
      query: {cluster_id: "{cluster}"}
      fields: {name: cluster_name, state: state, last_restart: last_restarted_time}
  require: {state: [RUNNING]}
outcome:
  changed: last_restart
  succeeded: {state: [RUNNING]}
  failed: {state: [TERMINATED, ERROR]}
