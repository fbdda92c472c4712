# Sends a copy of every alert to Interlock. Merge this into your Alertmanager configuration.
# Merge it while no paging alert fires. A moved route gets a new deduplication key, so a firing alert pages again,
# and you must resolve its first page by hand.
# Alertmanager needs the token as a file. With the Prometheus operator, list this Secret in the Alertmanager's spec.secrets:
#   kubectl -n interlock get secret interlock-keys -o go-template='{{index .data "alertmanager-token" | base64decode}}' |
#     kubectl -n monitoring create secret generic interlock --from-file=token=/dev/stdin
route:
  # Keep your default receiver and the other keys of this level.
  routes:
    - receiver: interlock
      continue: true
      group_by: [alertname, namespace]
      group_wait: 10s
    # Keep this entry even if you have no routes: without it, your default receiver gets nothing.
    - routes: [] # move all your present routes into this list, in their order
receivers:
  # Add this one to yours.
  - name: interlock
    webhook_configs:
      - url: http://interlock-chat.interlock.svc:8080/api/v1/alerts
        max_alerts: 300
        http_config:
          authorization: {credentials_file: /etc/alertmanager/secrets/interlock/token}
