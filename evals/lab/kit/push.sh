#!/bin/bash
# Pushes an image of an OCI archive to the lab's registry. The kubelet pulls it from there as registry.example.com/NAME:TAG.
# usage: push.sh ARCHIVE NAME:TAG...      The archive holds one image. Other clients push through `forward.sh registry PORT`.
. "$(dirname "$0")/common.sh"
archive=${1:?name an OCI archive} source=127.0.0.1:5000/${2:?name the image as NAME:TAG}
ctr() { "$KIT/in.sh" ctr -n push "$@"; } # The kubelet does not see this containerd namespace.
ctr images import --no-unpack --index-name "$source" - < "$archive" > /dev/null
for name in "${@:2}"; do ctr images push --plain-http "127.0.0.1:5000/$name" "$source" > /dev/null; done
ctr images rm "$source" > /dev/null
