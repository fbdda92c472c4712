apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ingest-buffer}
spec: {storageClassName: fast-ssd, accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
