# The default StorageClass; volumes.sh provisions its claims.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: lab.example.com/local
reclaimPolicy: Delete
allowVolumeExpansion: true
