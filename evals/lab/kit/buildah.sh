#!/bin/bash
# Buildah for a lab without a route out. Nothing is pulled: the base is Debian 12 from debootstrap, with conda-forge's Python in /usr/local. Layers stay in $LAB/buildah,
# so a second build redoes only what changed. pip and the model's download trust the CAs of this machine, which stay out of the image.
# Needs root, buildah, debootstrap and micromamba.
# usage: buildah.sh ARGUMENT...      After `forward.sh registry PORT`, REGISTRY_PORT=PORT makes `push [OPTION...] IMAGE` reach the lab's registry.
. "$(dirname "$0")/common.sh"
for program in buildah debootstrap; do
  command -v $program > /dev/null || { echo "building the image needs $program: apt-get install $program" >&2; exit 1; }
done
claim
buildah() { command buildah --root "$LAB/buildah/layers" --runroot "$LAB/buildah/run" "$@"; }
base=localhost/python:3.14

if ! buildah inspect --type image $base > /dev/null 2>&1; then
  container=$(buildah from scratch)
  root=$(buildah mount "$container")
  debootstrap --variant=minbase bookworm "$root" >&2
  # As in Debian's slim image, no manuals and no translations are kept or installed later.
  printf 'path-exclude /usr/share/%s/*\n' doc info locale man > "$root/etc/dpkg/dpkg.cfg.d/slim"
  rm -rf "$root"/usr/share/{doc,info,locale,man}/* "$root"/var/cache/apt/{archives/*.deb,*.bin} "$root"/var/lib/apt/lists/*
  echo 'Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache ""; DPkg::Post-Invoke {"rm -f /var/cache/apt/archives/*.deb";};' > "$root/etc/apt/apt.conf.d/slim"
  micromamba create -y -q -c conda-forge -p "$LAB/python" --relocate-prefix /usr/local python=3.14 >&2
  cp -a "$LAB/python/." "$root/usr/local"
  rm -rf "$LAB/python"
  # Like the published image of Python, this one trusts Debian's list of authorities.
  ln -sf /etc/ssl/certs/ca-certificates.crt "$root/usr/local/ssl/cert.pem"
  buildah commit --quiet --rm "$container" $base >&2
fi
if [ "$1" = build ]; then
  buildah build --layers --pull-never --isolation chroot --build-arg BASE=$base \
    --secret "id=ca,src=${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "${@:2}"
elif [ "$1" = push ] && [[ ${!#} == "$REGISTRY"/* ]]; then
  image=${!#}
  buildah push --tls-verify=false --compression-level 1 "${@:2}" "docker://127.0.0.1:${REGISTRY_PORT:?}/${image#"$REGISTRY"/}"
else
  buildah "$@"
fi
