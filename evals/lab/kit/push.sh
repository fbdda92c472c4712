#!/bin/bash
# Pushes an image of an OCI archive to the lab's registry. The kubelet pulls it from there as registry.example.com/NAME:TAG.
# usage: push.sh ARCHIVE NAME:TAG      The archive holds one image. Other clients push through `forward.sh registry PORT`.
. "$(dirname "$0")/common.sh"
archive=${1:?name an OCI archive} target=127.0.0.1:5000/${2:?name the image as NAME:TAG}
ctr() { "$KIT/in.sh" ctr -n push "$@"; } # The kubelet does not see this containerd namespace.
ctr images import --no-unpack --index-name "$target" - < "$archive" > /dev/null
ctr images push --plain-http "$target" > /dev/null
ctr images rm "$target" > /dev/null
