# The image of Interlock: docker build -f Containerfile -t interlock .      (or podman, or buildah)
# BASE is Debian with Python 3.14 as python3. Behind a proxy that inspects TLS, add: --secret id=ca,src=CA.pem
# The image has Helm, Helmfile, Kustomize and OpenTofu. For more, add: --build-arg PROGRAMS="terraform terragrunt"
# The layers of packages are rebuilt only when the lock changes; a change of the code rebuilds the last two.
ARG BASE=docker.io/library/python:3.14-slim-bookworm

# hadolint ignore=DL3006
FROM ${BASE} AS system
# Debian keeps only the newest version of a package, so a pinned one would break the build at each security update.
# hadolint ignore=DL3008
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      bubblewrap ca-certificates git openssh-client util-linux \
 && rm -rf /var/lib/apt/lists/*
# ssh refuses to run for a user without an entry. It reads the key and known_hosts from /home/interlock/.ssh.
RUN echo 'interlock:x:65532:65532::/home/interlock:/usr/sbin/nologin' >> /etc/passwd

FROM system AS tools
# The build runs pip and imports ONNX Runtime without Interlock, which otherwise sets these variables.
ENV ORT_DISABLE_TELEMETRY=1 PIP_DISABLE_PIP_VERSION_CHECK=1
# hadolint ignore=DL3008
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends binutils \
 && rm -rf /var/lib/apt/lists/*

FROM tools AS programs
ARG PROGRAMS=""
COPY deploy/image/fetch_renderers.py /
# hadolint ignore=SC2086
RUN --mount=type=secret,id=ca \
    if [ -s /run/secrets/ca ]; then export SSL_CERT_FILE=/run/secrets/ca; fi \
 && python3 /fetch_renderers.py /renderers $PROGRAMS

FROM tools AS packages
COPY requirements-image.lock deploy/image/prune_packages.sh /opt/interlock/
# The byte code is compiled now: at run time the root file system is read-only.
RUN --mount=type=secret,id=ca \
    if [ -s /run/secrets/ca ]; then export PIP_CERT=/run/secrets/ca; fi \
 && python3 -m venv /opt/interlock \
 && /opt/interlock/bin/pip install --quiet --no-cache-dir --no-compile --no-deps --require-hashes -r /opt/interlock/requirements-image.lock \
 && sh /opt/interlock/prune_packages.sh

FROM packages AS build
ARG HF_ENDPOINT=https://huggingface.co
WORKDIR /source
COPY . .
RUN --mount=type=secret,id=ca \
    if [ -s /run/secrets/ca ]; then export SSL_CERT_FILE=/run/secrets/ca; fi \
 && /opt/interlock/bin/pip install --quiet --no-cache-dir --no-deps --no-build-isolation --root /code . \
 && HF_HUB_DISABLE_XET=1 PYTHONPATH="$(echo /code/opt/interlock/lib/python3*/site-packages)" \
    /code/opt/interlock/bin/interlock index fetch-model --cache-dir /model \
 && chmod -R a+rX /model

FROM system
COPY --from=programs /renderers /usr/local
COPY --from=packages /opt/interlock /opt/interlock
# tini collects the processes that a command under `kubectl exec` leaves.
# hadolint ignore=DL3008
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends tini \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /model/models /opt/interlock/models
COPY --from=build /code/opt/interlock /opt/interlock
LABEL org.opencontainers.image.title="Interlock" \
      org.opencontainers.image.description="A chat-driven ops assistant: it can look at everything and move nothing without a signature." \
      org.opencontainers.image.licenses="Apache-2.0"
# Interlock writes only below /tmp, unless XDG_STATE_HOME names a volume.
ENV PATH=/opt/interlock/bin:/usr/local/bin:/usr/bin:/bin \
    HOME=/tmp \
    LANG=C.UTF-8 \
    PYTHONUNBUFFERED=1 \
    ORT_DISABLE_TELEMETRY=1 \
    INTERLOCK_KNOWLEDGE__MODEL_DIR=/opt/interlock
USER 65532:65532
WORKDIR /tmp
EXPOSE 8080
# -s lets tini run where it is not the first process, as in the planner's pod.
ENTRYPOINT ["tini", "-s", "--", "interlock"]
CMD ["--help"]
