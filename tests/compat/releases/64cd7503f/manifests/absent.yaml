apiVersion: v1
kind: Service
metadata: {name: absent, namespace: ml-platform}
spec: {ports: [{port: 80}]}
