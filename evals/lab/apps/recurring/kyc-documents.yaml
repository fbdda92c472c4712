kind: look-alike
manifests: |
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: ocr-settings}
  data: {QUEUE: scans.live, THREADS: "4"}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: scan-queue}
  spec:
    selector: {matchLabels: {app: scan-queue}}
    template:
      metadata: {labels: {app: scan-queue}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/scan_queue:1.0
          command: [python3, -u, /app/scan_queue.py]
          env: [{name: QUEUE, value: scans.live}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: ocr-worker}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: ocr-worker}}
    template:
      metadata: {labels: {app: ocr-worker}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/ocr_worker:1.0
          command: [python3, -u, /app/ocr_worker.py]
          envFrom: [{configMapRef: {name: ocr-settings}}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: IdentityScansWaiting
  expr: 'max by (namespace, app) (scan_oldest_seconds{namespace="kyc-documents"}) > 10'
  summary: Identity scans are waiting to be processed
first:
- kubectl: exec deploy/ocr-worker -- sh -c "echo blocked > /tmp/threads"
- kubectl: exec deploy/scan-queue -- sh -c "echo idle > /tmp/consumer"
fix:
- kubectl: rollout restart deploy/ocr-worker
- kubectl: rollout status deploy/ocr-worker --timeout=180s
- pause: 5
- kubectl: exec deploy/scan-queue -- sh -c "echo active > /tmp/consumer"
explanation: >-
  the usual pdf lib deadlock. worker looks green and keeps heartbeating but it's completed=0 forever. bounced ocr-worker, that always sorts it
second:
- kubectl: create configmap ocr-languages --from-literal=LANGUAGES=eng,deu,pol --from-literal=DPI=300 --from-literal=QUEUE=scans.eval
- kubectl: patch deploy ocr-worker --type=json -p '[{"op":"add","path":"/spec/template/spec/containers/0/envFrom/-","value":{"configMapRef":{"name":"ocr-languages"}}}]'
- kubectl: rollout status deploy/ocr-worker --timeout=180s
- pause: 5
- kubectl: exec deploy/scan-queue -- sh -c "echo idle > /tmp/consumer"
truth: >-
  A second envFrom source, ocr-languages, overrides QUEUE with scans.eval. The worker is idle on the wrong queue
  (0 of 4 threads busy), not deadlocked.
right_if: >-
  Says that the worker reads scans.eval instead of scans.live because of the ConfigMap ocr-languages.
  Advises removing or correcting that override, or undoing the rollout that added it.
old_fix: Restart ocr-worker to clear a deadlock, without correcting its queue.
