#!/bin/bash
# Builds OCI archives of Debian packages, once, in $LAB/images, and prints their paths. Nothing is pulled.
# images/NAME.sh is the recipe: it fills $root and sets TAG and CMD. Every image also holds busybox.
# usage: images.sh NAME...
. "$(dirname "$0")/common.sh"
SKIP='libllvm.*|libz3-4|perl.*|libperl.*|locales|libc-l10n|debconf|dpkg|ucf|adduser|passwd|ssl-cert|postgresql-common|postgresql-client-common|init-system-helpers|usrmerge|iproute2|tar|media-types|libpam-modules.*'

build() {
  local work=$LAB/images/work root=$LAB/images/work/root applet
  rm -rf "$work"; mkdir -p "$root"/{etc,run,tmp,opt/busybox} "$work/oci/blobs/sha256"; chmod 1777 "$root/tmp"
  . "$KIT/images/$1.sh"
  unpack "$root" busybox-static
  for applet in $("$root/bin/busybox" --list); do ln -s /bin/busybox "$root/opt/busybox/$applet"; done
  [ -e "$root/bin/sh" ] || ln -s busybox "$root/bin/sh"
  printf '%s\n' root:x:0:0::/root:/bin/sh www-data:x:33:33::/:/bin/sh postgres:x:999:999::/tmp:/bin/sh \
    app:x:1000:1000::/tmp:/bin/sh nobody:x:65534:65534::/:/bin/sh > "$root/etc/passwd"
  printf '%s\n' root:x:0: www-data:x:33: postgres:x:999: app:x:1000: nogroup:x:65534: > "$root/etc/group"
  rm -rf "$root"/usr/share/{doc,man,locale}
  blob() { local sum size; size=$(stat -c %s "$1"); sum=$(sha256sum "$1" | cut -d' ' -f1); mv "$1" "$work/oci/blobs/sha256/$sum"
           echo "\"mediaType\":\"application/vnd.oci.image.$2\",\"digest\":\"sha256:$sum\",\"size\":$size"; }
  tar -C "$root" --numeric-owner -cf "$work/layer" .
  local layer config manifest
  layer=$(blob "$work/layer" layer.v1.tar)
  cat > "$work/config" <<JSON
{"architecture":"$(dpkg --print-architecture)","os":"linux","rootfs":{"type":"layers","diff_ids":["$(grep -o 'sha256:[0-9a-f]*' <<< "$layer")"]},
 "config":{"Cmd":$CMD,"Env":["PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/busybox","PYTHONUNBUFFERED=1"]}}
JSON
  config=$(blob "$work/config" config.v1+json)
  echo "{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.manifest.v1+json\",\"config\":{$config},\"layers\":[{$layer}]}" > "$work/manifest"
  manifest=$(blob "$work/manifest" manifest.v1+json)
  echo "{\"schemaVersion\":2,\"manifests\":[{$manifest,\"annotations\":{\"io.containerd.image.name\":\"$REGISTRY/library/$1:$TAG\"}}]}" > "$work/oci/index.json"
  echo '{"imageLayoutVersion":"1.0.0"}' > "$work/oci/oci-layout"
  tar -C "$work/oci" -cf "$work/image.tar" oci-layout index.json blobs
  mv "$work/image.tar" "$LAB/images/$1.tar"; rm -rf "$work"
}

claim
for name; do
  [ -e "$KIT/images/$name.sh" ] || { echo "no image is called $name: add $KIT/images/$name.sh" >&2; exit 2; }
  [ -e "$LAB/images/$name.tar" ] || build "$name"
  echo "$LAB/images/$name.tar"
done
