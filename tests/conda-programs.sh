#!/usr/bin/env bash
# Programs from conda-forge into the cache, once a machine; named where micromamba is missing. OpenTofu and Terragrunt for the
# tests, or what is named: conda-programs.sh FOLDER NAME=VERSION...
set -euo pipefail
folder=${XDG_CACHE_HOME:-$HOME/.cache}/interlock/${1:-conda}
wanted=("${@:2}")
[ $# -gt 0 ] || wanted=(opentofu=1.11.5 terragrunt=1.0.6)
done_mark="$folder/${wanted[*]}"
[ -e "$done_mark" ] && exit 0
if ! command -v micromamba >/dev/null; then
  echo "not installed: ${wanted[*]} (conda-forge, by micromamba; tests that need them are skipped)" >&2
  exit 0
fi
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
[ -e "$done_mark" ] && exit 0
echo "installing ${wanted[*]} into $folder" >&2
# A registry that does not answer costs these tests alone.
if micromamba create -y -q -p "$folder" -c conda-forge "${wanted[@]}" >/dev/null; then touch "$done_mark"; fi
