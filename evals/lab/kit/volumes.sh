# The volume provisioner, which node.sh runs: a folder of the node for each claim of the StorageClass `standard`.
# Sizes are not enforced. Each loop starts its watch again when the API server ends it.
VOLUMES=/var/lib/volumes

provision_volumes() {
  local fields='{.status.phase},{.spec.storageClassName},{.metadata.namespace},{.metadata.name},{.metadata.uid},{.spec.resources.requests.storage},{.spec.accessModes}'
  while sleep 1; do
    kubectl get pvc -A --watch -o "jsonpath=$fields"'{"\n"}' | while IFS=, read -r phase class namespace name uid size modes; do
      [ "$phase $class" = "Pending standard" ] || continue
      mkdir -p -m 777 "$VOLUMES/pvc-$uid"
      kubectl apply -f - <<YAML || true
apiVersion: v1
kind: PersistentVolume
metadata: {name: pvc-$uid, annotations: {pv.kubernetes.io/provisioned-by: lab.example.com/local}}
spec:
  storageClassName: standard
  capacity: {storage: "$size"}
  accessModes: $modes
  persistentVolumeReclaimPolicy: Delete
  claimRef: {namespace: "$namespace", name: "$name", uid: "$uid"}
  hostPath: {path: $VOLUMES/pvc-$uid}
YAML
    done || true
  done
}

reclaim_volumes() {
  local fields='{.status.phase},{.spec.persistentVolumeReclaimPolicy},{.metadata.name}'
  while sleep 1; do
    kubectl get pv --watch -o "jsonpath=$fields"'{"\n"}' | while IFS=, read -r phase policy name; do
      [ "$phase $policy" = "Released Delete" ] && [ -d "$VOLUMES/$name" ] || continue
      rm -rf "${VOLUMES:?}/$name"
      kubectl delete pv "$name" --wait=false || true
    done || true
  done
}

expand_volumes() {
  local fields='{.metadata.namespace},{.metadata.name},{.metadata.uid},{.spec.volumeName},{.spec.resources.requests.storage},{.status.capacity.storage}'
  while sleep 1; do
    kubectl get pvc -A --watch -o "jsonpath=$fields"'{"\n"}' | while IFS=, read -r namespace name uid volume size capacity; do
      [ "$volume" = "pvc-$uid" ] && [ "${capacity:-$size}" != "$size" ] || continue
      kubectl patch pv "$volume" --type=merge -p '{"spec": {"capacity": {"storage": "'"$size"'"}}}' || true
      kubectl -n "$namespace" patch pvc "$name" --subresource=status --type=merge -p '{"status": {"capacity": {"storage": "'"$size"'"}}}' || true
    done || true
  done
}
