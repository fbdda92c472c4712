#!/bin/bash
# Runs a command on the node: in its namespaces and its cgroups, where pods and Services can be reached.
# usage: in.sh kubectl get pods -A | in.sh ctr -n k8s.io images ls | in.sh curl http://SERVICE-IP/
. "$(dirname "$0")/common.sh"
pid=$(alive node) || { echo "the node does not run: up.sh" >&2; exit 1; }
while read -r group; do echo $$ > "$group/node/cgroup.procs"; done < "$RUN/cgroups"
exec nsenter --target "$pid" --net --mount --pid --uts --ipc --cgroup --wdns="$RUN" \
  env -i HOME="$RUN" KUBECONFIG="$RUN/pki/admin.conf" PATH="$LAB/bin:/usr/sbin:/usr/bin:/sbin:/bin" "$@"
