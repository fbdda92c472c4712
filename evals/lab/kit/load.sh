#!/bin/bash
# Imports the images of an OCI archive into the node, as `kind load image-archive` does.
# usage: load.sh ARCHIVE
. "$(dirname "$0")/common.sh"
"$KIT/in.sh" ctr -n k8s.io images import - < "${1:?name an OCI archive}" > /dev/null
