#!/bin/bash
# Builds the Containerfile with buildah.sh into an archive for load.sh, and prints its path.
# usage: interlock.sh [OPTION OF THE BUILD...]
. "$(dirname "$0")/common.sh"
image=$REGISTRY/interlock:lab archive=$LAB/images/interlock.tar
"$KIT/buildah.sh" build --tag "$image" "$@" "$KIT/../../.." >&2
mkdir -p "$LAB/images"

# Buildah compresses the layers of an OCI archive, which takes longer than the build. Those of Docker's format it does not.
rm -f "$archive"
"$KIT/buildah.sh" push --quiet "$image" "docker-archive:$archive:$image" >&2
echo "$archive"
