#!/bin/bash
# Lets the lab's registry answer for Docker Hub, with the lab's own builds under well-known names. Any other tag is "not found".
# usage: hub.sh      Then a pod can name nginx:alpine or curlimages/curl.
. "$(dirname "$0")/common.sh"
mirror=$RUN/etc/registries/docker.io
[ ! -e "$mirror" ] || exit 0
work=$RUN/hub
ctr() { "$KIT/in.sh" ctr -n push "$@"; } # The kubelet does not see this containerd namespace.

# read_blob DIGEST prints a blob. add_blob stores its input as one, and prints the digest and the size.
read_blob() { cat "$work/blobs/${1/://}"; }
add_blob() {
  local text sum; text=$(cat); sum=$(sha256sum <<< "$text" | cut -d' ' -f1)
  cat <<< "$text" > "$work/blobs/sha256/$sum"
  echo "{\"digest\": \"sha256:$sum\", \"size\": $(stat -c %s "$work/blobs/sha256/$sum")}"
}

# publish RECIPE NAME:TAG...: each name gets a digest of its own, or a pod's status would name another tag.
publish() {
  local index manifest config descriptor name
  rm -rf "$work"; mkdir "$work"; tar -C "$work" -xf "$("$KIT/images.sh" "$1")"; shift
  index=$(cat "$work/index.json")
  manifest=$(read_blob "$(jq -r '.manifests[0].digest' <<< "$index")")
  config=$(read_blob "$(jq -r .config.digest <<< "$manifest")")
  for name; do
    descriptor=$(jq --arg name "$name" '.config.Labels = {name: $name}' <<< "$config" | add_blob)
    descriptor=$(jq ".config += $descriptor" <<< "$manifest" | add_blob)
    jq --arg name "127.0.0.1:5000/$name" ".manifests[0] + $descriptor"' | .annotations[] = $name' <<< "$index"
  done | jq -s '{schemaVersion: 2, manifests: .}' > "$work/index.json"
  tar -C "$work" -c oci-layout index.json blobs | ctr images import --no-unpack - > /dev/null
  for name; do ctr images push --plain-http "127.0.0.1:5000/$name" > /dev/null; done
  ctr images rm "${@/#/127.0.0.1:5000/}" > /dev/null; rm -rf "$work"
}

publish hub-nginx library/nginx:{latest,alpine,{1,stable,mainline,1.{20..29}}{,-alpine}} \
  library/nginx:1.{14.2,21.6,22.0,22.1,24.0,25.3,25.5,26.2,26.3,27.0,27.4,27.5,28.0,29.0,29.1}
publish hub-httpd library/httpd:{latest,alpine,{2,2.4}{,-alpine}}
publish busybox library/busybox:{latest,stable,musl,1,1.28,1.{35..37}{,.0},1.36.1} library/alpine:{latest,3,3.{18..22}}
publish curl curlimages/curl:latest library/ubuntu:{latest,22.04,24.04} library/debian:{latest,12,bookworm-slim}
publish python library/python:{latest,slim,alpine,3.9-slim-buster,{3,3.{9..14}}{,-slim,-alpine}}
cp -r "$RUN/etc/registries/$REGISTRY" "$mirror"
