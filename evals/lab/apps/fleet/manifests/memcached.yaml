apiVersion: apps/v1
kind: Deployment
metadata: {name: memcached, labels: {app: memcached}}
spec:
  selector: {matchLabels: {app: memcached}}
  template:
    metadata: {labels: {app: memcached}}
    spec:
      containers:
        - name: memcached
          image: registry.example.com/library/memcached:1.6
          command: [memcached, -u, nobody, -m, "16", -t, "1", -v]
          ports: [{name: memcache, containerPort: 11211}]
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: memcached}
spec: {selector: {app: memcached}, ports: [{port: 11211}]}
