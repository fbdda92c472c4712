#!/bin/bash
# Starts real Gitea and Argo CD for the node that runs, until down.sh. A second call finds them running and does nothing.
# Argo CD's controller cannot be told where to listen, so all of them get a network with loopback alone; only Gitea is relayed out.
# usage: [GITEA_PORT=21300] gitops.sh      then: evals/lab/gitops.py; $LAB/run/gitops has Gitea's address and token
. "$(dirname "$0")/common.sh"
HERE=$RUN/gitops
export PATH=$LAB/gitops/bin:$LAB/bin:/usr/sbin:/usr/bin:/sbin:/bin:$PATH

if [ "${1:-}" = inside ]; then
  ip link set lo up
  api=$(sed -nE 's/.*127\.0\.0\.1:([0-9]+).*/\1/p' "$RUN/kubeconfig")
  socat "TCP-LISTEN:$api,bind=127.0.0.1,reuseaddr,fork,nodelay" "UNIX-CONNECT:$RUN/api.sock" &
  socat "UNIX-LISTEN:$RUN/gitea.sock,fork,mode=600,unlink-early" "TCP:127.0.0.1:$2,nodelay" &
  # For https://git.example.com, a proof links ingress.sock to its ingress, and saves its CA as tmp/git.example.com.
  echo "127.0.0.1 localhost git.example.com" > "$HERE/hosts"
  mount --bind "$HERE/hosts" /etc/hosts
  socat TCP-LISTEN:443,bind=127.0.0.1,reuseaddr,fork,nodelay "UNIX-CONNECT:$HERE/ingress.sock" &
  gitea --config "$HERE/app.ini" web > "$RUN/log/gitea.log" 2>&1 &
  redis-server --bind 127.0.0.1 --save "" --hz 1 > /dev/null &
  export ARGOCD_FAKE_IN_CLUSTER=true ARGOCD_GPG_ENABLED=false KUBECONFIG=$HERE/kubeconfig TMPDIR=$HERE/tmp
  export ARGOCD_PLUGINSOCKFILEPATH=$HERE/tmp ARGOCD_TLS_DATA_PATH=$HERE/tmp ARGOCD_SSH_DATA_PATH=$HERE/tmp
  ARGOCD_BINARY_NAME=argocd-repo-server argocd --address 127.0.0.1 --metrics-address 127.0.0.1 --redis 127.0.0.1:6379 --loglevel warn &
  ARGOCD_BINARY_NAME=argocd-application-controller argocd --redis 127.0.0.1:6379 --repo-server 127.0.0.1:8081 --loglevel warn &
  ARGOCD_BINARY_NAME=argocd-applicationset-controller argocd --namespace argocd --argocd-repo-server 127.0.0.1:8081 --loglevel warn \
    --metrics-addr 127.0.0.1:8090 --probe-addr 127.0.0.1:8091 --webhook-addr 127.0.0.1:8092 &
  wait
  exit
fi

alive node > /dev/null || { echo "the node does not run: up.sh" >&2; exit 1; }
exec 9> "$RUN/gitops.lock"; flock 9
if alive relay-gitops > /dev/null; then exit 0; fi
port=${GITEA_PORT:-21300}
! (: < "/dev/tcp/127.0.0.1/$port") 2> /dev/null || { echo "port $port is in use: set GITEA_PORT to another" >&2; exit 1; }
if [ ! -x "$LAB/gitops/bin/kustomize" ]; then
  rm -rf "$LAB/gitops"
  conda_create "$LAB/gitops" gitea=1.25.5 argocd-cli=3.4.3 redis-server kubernetes-helm=4.2.0 kustomize=5.8.1
fi

rm -rf "$HERE"; mkdir -p -m 700 "$HERE" "$HERE/tmp"
cat > "$HERE/app.ini" <<INI
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT=true
WORK_PATH=$HERE
[server]
HTTP_ADDR=127.0.0.1
HTTP_PORT=$port
ROOT_URL=http://127.0.0.1:$port/
DISABLE_SSH=true
OFFLINE_MODE=true
[database]
DB_TYPE=sqlite3
SQLITE_JOURNAL_MODE=WAL
SQLITE_TIMEOUT=20000
[security]
INSTALL_LOCK=true
[service]
DISABLE_REGISTRATION=true
[cron.update_checker]
ENABLED=false
[log]
LEVEL=Warn
INI
alone=(env -i LAB="$LAB" PATH="$PATH" HOME="$HERE" GITEA_WORK_DIR="$HERE" GITEA_I_AM_BEING_UNSAFE_RUNNING_AS_ROOT=true)
gitea=("${alone[@]}" gitea --config "$HERE/app.ini")
"${gitea[@]}" migrate > "$RUN/log/gitea.log"
openssl rand -hex 16 > "$HERE/password"
"${gitea[@]}" admin user create --admin --username lab --password "$(cat "$HERE/password")" --email lab@example.com --must-change-password=false > /dev/null
"${gitea[@]}" admin user generate-access-token --username lab --scopes all --raw | tail -n 1 > "$HERE/token"
echo "http://127.0.0.1:$port" > "$HERE/url"

sed 's/user: admin}/user: admin, namespace: argocd}/' "$RUN/kubeconfig" > "$HERE/kubeconfig"
kubectl apply -f "$KIT/argocd.yaml" > /dev/null
kubectl wait --for=condition=Established crd/appprojects.argoproj.io crd/applications.argoproj.io crd/applicationsets.argoproj.io > /dev/null
kubectl -n argocd apply --server-side -f - > /dev/null <<YAML
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default}
spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}], clusterResourceWhitelist: [{group: "*", kind: "*"}]}
---
apiVersion: v1
kind: Secret
metadata: {name: gitea, labels: {argocd.argoproj.io/secret-type: repo-creds}}
stringData: {url: "$(cat "$HERE/url")", username: lab, password: "$(cat "$HERE/token")"}
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: "$(openssl rand -hex 16)"}
YAML

setsid "${alone[@]}" unshare --net --mount "$KIT/gitops.sh" inside "$port" > "$RUN/log/argocd.log" 2>&1 < /dev/null 9>&- &
remember relay-gitops $!
setsid socat "TCP-LISTEN:$port,bind=127.0.0.1,reuseaddr,fork,nodelay" "UNIX-CONNECT:$RUN/gitea.sock" > /dev/null 2>&1 < /dev/null 9>&- &
remember relay-gitea $!
wait_for 120 Gitea busybox wget -Y off -q -O /dev/null "http://127.0.0.1:$port/api/healthz"
