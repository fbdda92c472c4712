apiVersion: v1
kind: ConfigMap
metadata: {name: mosquitto}
data:
  mosquitto.conf: |
    user nobody
    listener 1883
    allow_anonymous true
    log_timestamp_format %Y-%m-%dT%H:%M:%S
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mosquitto, labels: {app: mosquitto}}
spec:
  selector: {matchLabels: {app: mosquitto}}
  template:
    metadata: {labels: {app: mosquitto}}
    spec:
      containers:
        - name: mosquitto
          image: registry.example.com/library/mosquitto:2.0
          command: [mosquitto, -c, /etc/broker/mosquitto.conf]
          ports: [{name: mqtt, containerPort: 1883}]
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}
          readinessProbe: {tcpSocket: {port: 1883}, initialDelaySeconds: 2, periodSeconds: 20, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/broker}]
      volumes: [{name: config, configMap: {name: mosquitto}}]
---
apiVersion: v1
kind: Service
metadata: {name: mosquitto}
spec: {selector: {app: mosquitto}, ports: [{port: 1883}]}
