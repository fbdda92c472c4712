apiVersion: apps/v1
kind: Deployment
metadata: {name: ingest, labels: {app: ingest}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: ingest}}
  template:
    metadata: {labels: {app: ingest}}
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: ingest
          image: registry.example.com/fleet/lockers:2.3.0
          command: [php, ingest.php]
          env:
            - {name: SITE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: MQTT_HOST, value: "@MQTT@"}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}
