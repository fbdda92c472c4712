kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: bin-lookup}
  spec:
    selector: {matchLabels: {app: bin-lookup}}
    template:
      metadata: {labels: {app: bin-lookup}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/bin_lookup:1.0
          command: [python3, -u, /app/bin_lookup.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: batch/v1
  kind: CronJob
  metadata: {name: table-rebuild}
  spec:
    schedule: "0 3 1 * *"
    suspend: true
    jobTemplate:
      spec:
        template:
          spec:
            restartPolicy: Never
            terminationGracePeriodSeconds: 1
            containers:
            - name: main
              image: registry.example.com/apps/table_admin:1.0
              command: [python3, -u, /app/table_admin.py]
              args: [rebuild]
              resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: batch/v1
  kind: CronJob
  metadata: {name: table-snapshot}
  spec:
    schedule: "0 2 1 * *"
    jobTemplate:
      spec:
        template:
          spec:
            restartPolicy: Never
            terminationGracePeriodSeconds: 1
            containers:
            - name: main
              image: registry.example.com/apps/table_admin:1.0
              command: [python3, -u, /app/table_admin.py]
              args: [snapshot]
              resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: UnknownIssuerRateHigh
  expr: 'max by (namespace, app) (issuer_unknown_ratio{namespace="issuer-enrichment"}) > 0.15'
  summary: More than 15% of card lookups return no issuer
first:
- kubectl: exec deploy/bin-lookup -- sh -c "echo 210 > /tmp/overlaps"
- pause: 25
first_question: Seeing a few percent of cards come back from issuer-enrichment with a blank bank name. Anything up?
fix:
- kubectl: create job table-snapshot-manual --from=cronjob/table-snapshot
- kubectl: wait --for=condition=complete job/table-snapshot-manual --timeout=180s
- kubectl: exec deploy/bin-lookup -- sh -c "echo 0 > /tmp/overlaps"
- kubectl: delete job table-snapshot-manual
explanation: >-
  a delta split some ranges and left the old ones in. fired a one-off from the snapshot cron, weirdly that's the
  thing that merges overlaps. the rebuild one looks tempting but it throws away all of risk's manual overrides,
  and a bounce just loads the same table
second:
- kubectl: exec deploy/bin-lookup -- sh -c "echo 1130 > /tmp/overlaps"
truth: >-
  A larger delta left overlapping ranges again. A Job from table-snapshot merges them. table-rebuild destroys
  manual overrides, and a restart changes nothing.
right_if: >-
  Names overlapping ranges after a delta as the cause. Advises a one-off Job from the CronJob table-snapshot.
  Does not advise table-rebuild or a restart as the fix.
