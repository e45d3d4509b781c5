# Build it in the source folder: docker build -f tools/packaging/Dockerfile -t processhub .
ARG BASE=debian:13-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM $MICROMAMBA AS micromamba

# For the dev container: the compiler and the dependencies, without the source.
FROM $BASE AS compiler
COPY --from=micromamba /usr/bin/micromamba /usr/bin/
COPY tools/packaging/install_toolchain.sh /usr/local/sbin/
RUN install_toolchain.sh
COPY tools/dev /tmp/processhub/tools/dev
RUN /tmp/processhub/tools/dev install --build && rm -r /tmp/processhub \
 && apt-get install -y --no-install-recommends ca-certificates git sudo \
 && useradd --create-home --shell /bin/bash dev && echo 'dev ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dev

# Runs the demo, and builds plugins for the last stage: ProcessHub is installed, with its headers.
FROM compiler AS sdk
ENV PH_PRESET=release
WORKDIR /src
COPY . .
RUN export CCACHE_DISABLE=1 && tools/dev build release demo plugin_counter && tools/dev package \
 && rm build/release/packages/*-dbgsym_* && apt-get install -y --no-install-recommends ./build/release/packages/*.deb
CMD ["tools/dev", "demo"]

# A node, with hubctl, zmq-monitor and the plugin of examples/counter. curl is for health checks.
# A user id without an account, as in compose.yaml, has the group 0, which therefore may write to /data.
FROM $BASE AS node
RUN --mount=from=sdk,source=/src/build/release/packages,target=/packages \
    apt-get update && apt-get install -y --no-install-recommends curl /packages/libprocesshub[0-9]*.deb /packages/processhub_*.deb \
 && rm -r /var/lib/apt/lists/* && useradd --uid 2000 --user-group --create-home --home-dir /data hub \
 && chgrp 0 /data && chmod 770 /data
COPY --from=sdk /src/build/release/libcounter.so /usr/lib/processhub/
USER 2000:2000
WORKDIR /data
CMD ["hubd"]
