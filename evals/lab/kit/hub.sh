#!/bin/bash
# Lets the lab's registry answer for Docker Hub, with the lab's own builds under well-known names. Any other tag is "not found".
# usage: hub.sh      Then a pod can name nginx:alpine or curlimages/curl.
. "$(dirname "$0")/common.sh"
mirror=$RUN/etc/registries/docker.io
[ ! -e "$mirror" ] || exit 0
publish() { "$KIT/push.sh" "$("$KIT/images.sh" "$1")" "${@:2}"; }
publish hub-nginx library/nginx:{latest,alpine,{1,stable,mainline,1.{20..29}}{,-alpine}} \
  library/nginx:1.{14.2,21.6,22.0,22.1,24.0,25.3,25.5,26.2,26.3,27.0,27.4,27.5,28.0,29.0,29.1}
publish hub-httpd library/httpd:{latest,alpine,{2,2.4}{,-alpine}}
publish busybox library/busybox:{latest,stable,musl,1,1.28,1.{35..37}{,.0},1.36.1} library/alpine:{latest,3,3.{18..22}}
publish curl curlimages/curl:latest library/ubuntu:{latest,22.04,24.04} library/debian:{latest,12,bookworm-slim}
publish python library/python:{latest,slim,alpine,3.9-slim-buster,{3,3.{9..14}}{,-slim,-alpine}}
cp -r "$RUN/etc/registries/$REGISTRY" "$mirror"
