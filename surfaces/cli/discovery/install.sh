#!/usr/bin/env bash
# Installs or upgrades Interlock. Run it where `interlock init` ran. Arguments go to Helm.
# Each secret comes from its variable, or else from a prompt, or else from the last run.
set -euo pipefail
# @INSTALLATION@
namespace=${INSTALL_NAMESPACE:-interlock}
chart=${INSTALL_CHART:-deploy/chart}

stop_with() { echo "error: $1" >&2; exit 2; }
run_kubectl() { kubectl --context "$context" -n "$namespace" "$@"; }
apply_object() { run_kubectl create "$@" --dry-run=client -o yaml | run_kubectl apply --server-side -f -; }

# Helm would print its own help and succeed, and the script would go on without it.
print_help_if_asked() {
  for argument in "$@"; do
    case $argument in
      -h* | --help | --help=*)
        echo "usage: bash $0 [OPTION OF HELM UPGRADE...]"
        echo "Installs or upgrades Interlock in the namespace $namespace of the context $context, with $values_file."
        echo "example: bash $0 -f more-values.yaml"
        echo "With --dry-run=client, it builds and installs nothing, but still stores the namespace and the secrets."
        echo "manual: interlock manual start/install"
        exit 0
        ;;
    esac
  done
}

check_prerequisites() {
  for program in kubectl helm; do
    command -v "$program" > /dev/null || stop_with "$program is not installed"
  done
  for file in "$chart" "$values_file" ${ca_file:+"$ca_file"}; do
    [ -e "$file" ] || stop_with "$file is missing: see 'interlock manual start/install'"
  done
}

has_object() {
  local name
  name=$(run_kubectl get "$@" --ignore-not-found -o name) || stop_with "cannot read $* in the context $context"
  [ -n "$name" ]
}

has_certificate_files() { [ "$tls_secret" = interlock-tls ] && [ -e tls.crt ] && [ -e tls.key ]; }

check_certificate() {
  if [ -z "$tls_secret" ] || has_certificate_files || has_object secret "$tls_secret"; then return; fi
  [ "$tls_secret" != interlock-tls ] || stop_with "save tls.crt and tls.key here, or run init with --cert-manager or --tls-secret"
  stop_with "the namespace $namespace has no Secret $tls_secret: create it there, or run init with --cert-manager"
}

check_ca() {
  if [ -z "$ca_config_map" ] || [ -n "$ca_file" ] || has_object configmap "$ca_config_map"; then return; fi
  stop_with "$values_file needs the ConfigMap $ca_config_map: create it in the namespace $namespace with the key ca.crt, or run init with --ca"
}

# Old values may still need a key that this script does not list, so no key is removed.
merge_team_secret() {
  if ! has_object secret team; then apply_object secret generic team "$@"; return; fi
  run_kubectl create secret generic team "$@" --dry-run=client -o json | run_kubectl patch secret team --type merge --patch-file /dev/stdin
}

read_stored_secret() {
  run_kubectl get secret team --ignore-not-found -o "go-template={{with index .data \"$1\"}}{{base64decode .}}{{end}}"
}

read_secret() {
  local key=$1 variable=$2 label=$3 stored_value
  [ -z "${!variable:-}" ] || return 0
  stored_value=$(read_stored_secret "$key")
  if [ -t 0 ]; then
    IFS= read -rsp "$label${stored_value:+ (Enter keeps the stored one)}: " "${variable?}"
    echo >&2
  fi
  printf -v "$variable" %s "${!variable:-$stored_value}"
  [ -n "${!variable}" ] || stop_with "set $variable ($label)"
}

generate_secret() {
  local key=$1 variable=$2 value
  value=${!variable:-$(read_stored_secret "$key")}
  printf -v "$variable" %s "${value:-$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')}"
}

# Helm creates the approvals service only after a migration, so an installed one has its database.
read_admin_password() {
  if [ -z "$postgres_admin" ] || has_object statefulset interlock-approvals; then return; fi
  read_secret postgres-admin-password POSTGRES_ADMIN_PASSWORD "PostgreSQL password of $postgres_admin, used once to create the database"
}

# Only the migration reads this Secret. It is deleted when the script ends, also after a failure or Ctrl-C.
lend_admin_password() {
  [ -n "$postgres_admin" ] || return 0
  trap 'run_kubectl delete secret interlock-postgres-admin --ignore-not-found' EXIT
  [ -n "${POSTGRES_ADMIN_PASSWORD:-}" ] || return 0
  apply_object secret generic interlock-postgres-admin --from-file=password=<(printf %s "$POSTGRES_ADMIN_PASSWORD")
}

# Entra ID, Okta and Cognito assign client IDs. The answer is written in quotes, so the question comes only once.
save_client_id() {
  local name=$1 variable=$2 new_values
  local pattern="clientId: $name([,}]|\$)"
  grep -Eq "$pattern" "$values_file" || return 0
  if [ -z "${!variable:-}" ] && [ -t 0 ]; then read -rp "ID of the OIDC client $name [$name]: " "${variable?}"; fi
  local client_id=${!variable:-$name}
  [[ $client_id =~ ^[A-Za-z0-9._:@-]+$ ]] || stop_with "write this client ID into $values_file yourself"
  new_values=$(sed -E "s/$pattern/clientId: \"$client_id\"\\1/" "$values_file")
  printf '%s\n' "$new_values" > "$values_file"
}

find_builder() {
  for program in docker podman buildah; do
    if "$program" info > /dev/null 2>&1; then echo "$program"; return; fi
  done
  stop_with "building the image needs a working Docker, Podman or Buildah"
}

# Of the arguments for Helm, only values can change the workloads.
render_workloads() {
  local value_options=(-f "$values_file")
  while [ $# -gt 0 ]; do
    case $1 in
      --values=* | --set*=* | -f?*) value_options+=("$1") ;;
      -f | --values | --set*) value_options+=("$1" "${2:-}"); [ $# = 1 ] || shift ;;
    esac
    shift
  done
  helm template interlock "$chart" ${task_options[@]+"${task_options[@]}"} "${value_options[@]}" --show-only templates/workloads.yaml
}

extract_image_name() { sed -n '/^        - name: interlock$/{n;s/^ *image: //p;}' | tr -d '"' | tail -n 1; }

# A tag that is in use is not pushed again, because the nodes would then run different code under one name.
build_and_push_image() {
  local image=$1 installed_image builder architecture
  installed_image=$(run_kubectl get statefulset interlock-chat --ignore-not-found -o 'jsonpath={.spec.template.spec.containers[0].image}')
  if [ "$image" = "$installed_image" ]; then
    echo "$image is installed. To build a new image, change its tag in $values_file."
    image_digest=$(read_running_digest "$image")
    return
  fi
  builder=${INSTALL_BUILDER:-$(find_builder)}
  architecture=$(run_kubectl get nodes -o 'jsonpath={.items[0].status.nodeInfo.architecture}')
  "$builder" build --platform "linux/$architecture" ${programs:+--build-arg "PROGRAMS=$programs"} -f Containerfile -t "$image" .
  push_image "$builder" "$image" || stop_with "cannot push $image: run $builder login ${image%%/*}"
}

# Only the push knows the digest in the registry. Docker prints it, and Podman and Buildah write it to a file.
push_image() {
  local builder=$1 image=$2 report_file
  if ! $has_tasks; then "$builder" push "$image"; return; fi
  report_file=$(mktemp)
  case $("$builder" push --help) in
    *--digestfile*) "$builder" push --digestfile "$report_file" "$image" || return ;;
    *) "$builder" push "$image" | tee "$report_file" || return ;;
  esac
  image_digest=$(extract_digest < "$report_file")
  rm "$report_file"
}

read_running_digest() {
  run_kubectl get pod interlock-chat-0 --ignore-not-found \
    -o "jsonpath={.status.containerStatuses[?(@.image=='$1')].imageID}" | extract_digest
}

extract_digest() { sed -nE 's/.*(sha256:[0-9a-f]{64}).*/\1/p' | tail -n 1; }

# The approval of a task covers the image's digest, which exists only after the push.
pin_task_image() { task_options=(--set-string "approvals.taskImage=$1"); }

explain_failure() {
  run_kubectl get pods || true
  run_kubectl logs --selector app.kubernetes.io/instance=interlock --prefix --tail=5 --ignore-errors || true
  echo "error: Helm failed. Correct the cause above, and run this script again."
  exit 1
} >&2

run_helm() {
  helm upgrade --install interlock "$chart" --kube-context "$context" -n "$namespace" -f "$values_file" \
    --set-string "podAnnotations.secret-version=$secret_version" ${task_options[@]+"${task_options[@]}"} --wait --timeout 15m "$@" || explain_failure
}

# The chart keeps the annotation until the last upgrade, so a run after a failure moves again.
read_pilot_namespaces() {
  run_kubectl get statefulset interlock-chat --ignore-not-found -o 'jsonpath={.metadata.annotations.interlock\.io/pilot}'
}

move_pilot() {
  echo "Stopping the pilot, and taking its write rights."
  run_helm "$@" "${move_options[@]}" > /dev/null
  run_kubectl rollout status statefulset/interlock-chat --timeout 15m
  run_kubectl exec interlock-chat-0 -- interlock store move ||
    stop_with "the pilot is stopped, and its data is safe. Correct the cause above, and run this script again."
}

# Helm keeps the installed revision and the new one. No rollback can then reach the pilot, or the idle pod of the move.
forget_pilot_revisions() { run_helm "$@" --no-hooks --history-max 2 > /dev/null; }

# New pods index their runbooks with all the CPU that they get. On a small cluster, a check can time out meanwhile.
run_doctor() {
  if run_kubectl exec interlock-chat-0 -- interlock doctor; then return; fi
  echo "Interlock is installed, but a check failed. New pods are busy at first, so the doctor runs again in a minute." >&2
  sleep 60
  run_kubectl exec interlock-chat-0 -- interlock doctor
}

print_help_if_asked "$@"
check_prerequisites
check_certificate
check_ca
has_tasks=false
if grep -Eq '^[^#]*uses"?:' "$values_file"; then has_tasks=true; fi
image_digest=
task_options=()
if $builds_image && $has_tasks; then pin_task_image "not-built-yet@sha256:$(printf '%064d' 0)"; fi
workloads=$(render_workloads "$@")
image=$(extract_image_name <<< "$workloads")
is_pilot=false
case $workloads in *interlock.io/pilot:*) is_pilot=true ;; esac
if $is_pilot && has_object statefulset interlock-approvals; then
  stop_with "$values_file is a pilot's, but the split installation runs here: use its values"
fi
pilot_namespaces=$(read_pilot_namespaces)
move_options=(--set restoring=true --set pilot.moving=true --set-string "pilot.namespaces={$pilot_namespaces}")
is_moving=false
if ! $is_pilot && [ -n "$pilot_namespaces" ]; then is_moving=true; fi
# The chart refuses a move that could write in more places than the pilot.
if $is_moving; then render_workloads "$@" "${move_options[@]}" > /dev/null; fi
read_admin_password
read_secrets
save_client_id interlock OIDC_CLIENT_ID
save_client_id interlock-approvals APPROVALS_CLIENT_ID
is_dry_run=false
for argument in "$@"; do
  case $argument in
    --dry-run=none | --dry-run=false) is_dry_run=false ;;
    --dry-run | --dry-run=client | --dry-run=server | --dry-run=true) is_dry_run=true ;;
    --dry-run*) stop_with "write --dry-run=client or --dry-run=server, or leave out $argument" ;;
    --*reuse-values*) ! $is_moving || stop_with "a move cannot reuse the pilot's values: leave out $argument" ;;
  esac
done
if $builds_image && ! $is_dry_run; then
  build_and_push_image "$image"
  if $has_tasks; then
    [ -n "$image_digest" ] || stop_with "tasks need the digest of $image, and it was not found: change its tag in $values_file to build it again"
    pin_task_image "$image@$image_digest"
  fi
fi

apply_object namespace "$namespace"
run_kubectl label --overwrite namespace "$namespace" pod-security.kubernetes.io/enforce=restricted
if [ -n "$ca_file" ]; then apply_object configmap company-ca --from-file=ca.crt="$ca_file"; fi
if has_certificate_files; then apply_object secret tls interlock-tls --cert=tls.crt --key=tls.key; fi
store_secrets
lend_admin_password

# Pods read their secrets when they start, so a changed Secret must replace them.
secret_version=$(run_kubectl get secret team -o 'jsonpath={.metadata.resourceVersion}')
if $is_moving && ! $is_dry_run; then move_pilot "$@"; fi
echo "Installing. Helm waits until the pods are ready."
run_helm "$@"
if $is_moving && ! $is_dry_run; then forget_pilot_revisions "$@"; fi
if ! $is_dry_run; then run_doctor; fi
