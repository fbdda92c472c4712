apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis, labels: {app: redis}}
spec:
  serviceName: redis
  replicas: 1
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      securityContext: {runAsUser: 1000}
      terminationGracePeriodSeconds: 3
      containers:
        - name: redis
          image: registry.example.com/library/redis:7.0
          command: [redis-server, --protected-mode, "no", --dir, /data, --appendonly, "yes", --hz, "2", --maxmemory, 16mb, --maxmemory-policy, allkeys-lru]
          ports: [{name: redis, containerPort: 6379}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 96Mi}}
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 15, timeoutSeconds: 10}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: redis}
spec: {selector: {app: redis}, ports: [{port: 6379}]}
