# The images of the demo's services; the nodes use deploy/image. Every step that builds or installs is a script that the tests run
# as well. From the top of the checkout: docker build -f deploy/compose/Dockerfile --target shop .
#
# Each stage copies only what it needs, and the compiler keeps its cache between builds. So after an edit, only the
# changed files are compiled.
ARG BASE=debian:12-slim
ARG MICROMAMBA=mambaorg/micromamba:2

# ---- building

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS build-tools
WORKDIR /opt/muster
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY deploy/packages.sh deploy/toolchain deploy/
RUN bash -c 'source deploy/packages.sh; install_packages ca-certificates'
ENV PATH=/opt/toolchain/bin:$PATH

FROM build-tools AS build-python
RUN deploy/toolchain /opt/toolchain python

FROM build-tools AS build-node
RUN deploy/toolchain /opt/toolchain node

FROM build-tools AS build-prices
RUN deploy/toolchain /opt/toolchain go
COPY deploy/compose/build deploy/compose/
COPY client/go client/go
COPY deploy/compose/prices deploy/compose/prices
RUN --mount=type=cache,target=/root/.cache/go-build deploy/compose/build prices

# Files that run as they are. The users below must be able to read them, whatever the umask of the checkout was.
FROM ${BASE} AS sources
WORKDIR /opt/muster
COPY deploy/packages.sh deploy/
COPY deploy/compose deploy/compose
COPY client/python client/python
COPY client/node client/node
RUN chmod -R a+rX .

# ---- running. Containers can write only to volumes, so the images must already have the users and folders.

FROM ${BASE} AS runtime
WORKDIR /opt/muster
COPY --from=sources /opt/muster/deploy/packages.sh deploy/
COPY --from=sources /opt/muster/deploy/compose/build deploy/compose/
RUN deploy/compose/build runtime-of health \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin demo

FROM runtime AS secret
# The user has the number of that in the image of the nodes, which must read its files.
RUN deploy/compose/build runtime-of secret \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin muster \
 && install -d -m 0700 -o muster -g muster /run/muster \
 && install -d -m 0755 -o muster -g muster /run/access/prices /run/access/orders /run/access/shop /run/access/prometheus
COPY --from=sources /opt/muster/deploy/compose/make-secrets deploy/compose/
USER muster

FROM runtime AS prices
COPY --from=sources /opt/muster/deploy/compose/name-instance deploy/compose/
COPY --from=build-prices /opt/muster/build/demo/prices build/demo/prices
USER demo
ENTRYPOINT ["/opt/muster/deploy/compose/name-instance"]
CMD ["/opt/muster/build/demo/prices"]

FROM runtime AS orders
COPY --from=build-python /opt/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY --from=sources /opt/muster/deploy/compose/name-instance deploy/compose/
COPY --from=sources /opt/muster/client/python client/python
COPY --from=sources /opt/muster/deploy/compose/orders deploy/compose/orders
USER demo
ENTRYPOINT ["/opt/muster/deploy/compose/name-instance"]
CMD ["/opt/muster/deploy/compose/orders/orders.py"]

FROM runtime AS shop
RUN install -d -m 0700 -o demo /var/cache/shop
COPY --from=build-node /opt/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY --from=sources /opt/muster/deploy/compose/name-instance deploy/compose/
COPY --from=sources /opt/muster/client/node client/node
COPY --from=sources /opt/muster/deploy/compose/shop deploy/compose/shop
USER demo
ENTRYPOINT ["/opt/muster/deploy/compose/name-instance"]
CMD ["/opt/muster/deploy/compose/shop/shop.mjs"]

FROM runtime AS cache
RUN deploy/compose/build runtime-of cache \
 && rm -rf /var/lib/apt/lists/*
USER demo
CMD ["redis-server"]

FROM runtime AS prometheus
RUN deploy/compose/build runtime-of prometheus \
 && rm -rf /var/lib/apt/lists/* \
 && install -d -m 0700 -o prometheus /var/lib/prometheus
COPY --from=sources /opt/muster/deploy/compose/prometheus.yml deploy/compose/prometheus.yml
USER prometheus
CMD ["prometheus"]
