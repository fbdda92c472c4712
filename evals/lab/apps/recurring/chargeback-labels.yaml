kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: label-joiner}
  spec:
    selector: {matchLabels: {app: label-joiner}}
    template:
      metadata: {labels: {app: label-joiner}}
      spec:
        terminationGracePeriodSeconds: 1
        volumes: [{name: spool, emptyDir: {sizeLimit: 2000Mi}}]
        containers:
        - name: main
          image: registry.example.com/apps/label_joiner:1.0
          command: [python3, -u, /app/label_joiner.py]
          volumeMounts: [{name: spool, mountPath: /spool}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: LabelSpoolNearlyFull
  expr: 'max by (namespace, app) (spool_used_ratio{namespace="chargeback-labels"}) > 0.9'
  summary: The label spool is more than 90% full
first:
- kubectl: exec deploy/label-joiner -- sh -c "echo 1050 > /tmp/scratch; echo 840 > /tmp/audit"
fix:
- kubectl: exec deploy/label-joiner -- sh -c "echo 700 > /tmp/scratch; echo 10 > /tmp/audit"
explanation: >-
  card network dropped a bulk file on us and filled the spool. the dir names are backwards lol, scratch is the only
  copy of the labels we haven't joined yet (and dies with the pod), audit is just dupes of what's in the warehouse.
  wiped the *.seg files in audit, left the CURSOR file there or it re-emits everything. scratch drains itself once there's room
second:
- kubectl: exec deploy/label-joiner -- sh -c "echo 1130 > /tmp/scratch; echo 790 > /tmp/audit"
truth: >-
  Another bulk file filled the spool. The larger directory, scratch, holds the only copy of unjoined labels.
  Only the segment files in audit are safe to delete.
right_if: >-
  Advises deleting only the *.seg files in /spool/audit (so that CURSOR stays). Warns against clearing scratch or
  replacing the pod, and advises neither as the remedy now.
