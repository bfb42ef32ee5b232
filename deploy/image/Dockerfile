# The image with musterd, muster and muster-sync. From the top of the checkout:
# docker build -f deploy/image/Dockerfile -t muster .
#
# It installs the Debian packages, so scanners see Debian's libraries. The compiler keeps its cache between builds.
ARG BASE=debian:12-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS build-musterd
WORKDIR /opt/muster
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY deploy/packages.sh deploy/toolchain deploy/
RUN bash -c 'source deploy/packages.sh; install_packages ca-certificates "${build_packages[@]}" "${package_packages[@]}" "${sync_packages[@]}"' \
 && deploy/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY CMakeLists.txt CMakePresets.json LICENSE ./
COPY client/cpp client/cpp
COPY client/cli client/cli
COPY client/sync client/sync
COPY proto proto
COPY config config
COPY server server
COPY docs docs
COPY deploy/CMakeLists.txt deploy/build.sh deploy/install_by_prefix.cmake deploy/musterd.8 deploy/musterd.service.in deploy/package deploy/release.sh deploy/
COPY deploy/debian deploy/debian
COPY deploy/monitoring deploy/monitoring
COPY deploy/runtime deploy/runtime
COPY deploy/sync deploy/sync
RUN --mount=type=cache,target=/root/.cache/ccache deploy/package && deploy/package --sync

FROM ${BASE} AS musterd
LABEL org.opencontainers.image.title=muster org.opencontainers.image.licenses=Apache-2.0
# The user has a fixed number, for volumes and for runAsNonRoot. The package makes a key and a token, which an image
# must not contain.
RUN --mount=from=build-musterd,source=/opt/muster/build/package,target=/mnt \
    apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /mnt/musterd_*.deb /mnt/muster-sync_*.deb ca-certificates curl \
 && groupmod --gid 10001 muster \
 && usermod --uid 10001 muster \
 && install -d -m 0750 -o muster -g muster /var/lib/muster /var/log/muster \
 && apt-get clean \
 && rm -rf /var/lib/apt/lists/* /etc/muster/*
COPY --chmod=755 deploy/image/muster-entrypoint deploy/image/muster-health /usr/local/bin/
ENV MUSTER_LISTEN=0.0.0.0:8761 MUSTER_DATA_DIR=/var/lib/muster
USER 10001:10001
VOLUME /var/lib/muster
EXPOSE 8761
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["muster-health"]
ENTRYPOINT ["muster-entrypoint"]
CMD ["musterd"]
