# Three nodes of muster, three services that use them, Redis and Prometheus. Run `docker compose up --build`, then open http://127.0.0.1:8080.
# README.md has things to try. `demo --processes` reads this file and runs the same as processes, so the tests cover it.
name: muster-demo

x-service: &service
  restart: unless-stopped
  init: true
  read_only: true
  tmpfs: ["/tmp"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  pids_limit: 200
  stop_grace_period: 15s  # after SIGTERM, every service drains, which takes a few seconds
  logging: {driver: json-file, options: {max-size: 1m, max-file: "3"}}

x-node: &node
  <<: *service
  # The image for production, which node1 builds. If each node did so, every `up` would recreate all containers.
  image: muster-demo/musterd
  pull_policy: never
  user: muster
  command: [musterd, --listen, "0.0.0.0:8761", --data-dir, /var/lib/muster]
  environment:
    MUSTER_CLUSTER_ID: demo
    # All nodes have the same list, and each recognises itself.
    MUSTER_CLUSTER_PEERS: https://node1:8761,https://node2:8761,https://node3:8761
    MUSTER_CLUSTER_SECRET_FILE: /run/muster/secret
    MUSTER_TLS_CERTIFICATE_FILE: /run/muster/node.pem
    MUSTER_TLS_KEY_FILE: /run/muster/node.key
    MUSTER_ACCESS_TOKENS_FILE: /run/muster/tokens
    MUSTER_SNAPSHOT_PERIOD_MS: "5000"  # a short period, so that there is a snapshot even if all nodes are killed soon
    MUSTER_CHECKS_ALLOW: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16  # the engine takes its network from these
    # For `docker compose exec node1 muster status`.
    MUSTER_NODES: https://node1:8761,https://node2:8761,https://node3:8761
    MUSTER_CA_FILE: /run/muster/authority.pem
    MUSTER_TOKEN_FILE: /run/muster/operator.token
  depends_on:
    secret: {condition: service_completed_successfully}
  healthcheck: &health
    # --noproxy is needed because engines pass on their proxy settings.
    test: [CMD, curl, --noproxy, "*", -fsS, -m, "2", -o, /dev/null, --cacert, /run/muster/authority.pem, "https://127.0.0.1:8761/readyz"]
    interval: 30s  # each check starts a process in the container, so checks are rare once it is healthy
    timeout: 3s
    retries: 3
    start_period: 60s
    start_interval: 1s

x-app: &app
  <<: *service
  user: demo
  environment: &settings
    LISTEN: 0.0.0.0:8080
    MUSTER_NODES: https://node1:8761,https://node2:8761,https://node3:8761
    MUSTER_CA_FILE: /run/access/authority.pem
    MUSTER_TOKEN_FILE: /run/access/token  # each service mounts its own volume here
  depends_on: &after-the-nodes
    node1: {condition: service_healthy}
    node2: {condition: service_healthy}
    node3: {condition: service_healthy}
  healthcheck: &app-health
    <<: *health
    test: [CMD, curl, --noproxy, "*", -fsS, -m, "2", -o, /dev/null, "http://127.0.0.1:8080/healthz"]

services:
  # Creates the secret of the cluster, the certificate of the nodes and all tokens at the first start.
  secret:
    <<: *service
    image: muster-demo/secret
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: secret}
    user: muster
    restart: "no"
    command:
      - /opt/muster/deploy/compose/make-secrets
      - node1:8761,node2:8761,node3:8761
      - /run/muster
      - /run/access/prices
      - /run/access/orders
      - /run/access/shop
      - /run/access/prometheus
    healthcheck: {disable: true}
    network_mode: none
    volumes:
      - secret:/run/muster
      - prices-access:/run/access/prices
      - orders-access:/run/access/orders
      - shop-access:/run/access/shop
      - prometheus-access:/run/access/prometheus

  node1:
    <<: *node
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: musterd}
    ports: ["127.0.0.1:8761:8761"]
    volumes: ["node1:/var/lib/muster", "secret:/run/muster:ro"]
  node2:
    <<: *node
    ports: ["127.0.0.1:8762:8761"]
    volumes: ["node2:/var/lib/muster", "secret:/run/muster:ro"]
  node3:
    <<: *node
    ports: ["127.0.0.1:8763:8761"]
    volumes: ["node3:/var/lib/muster", "secret:/run/muster:ro"]

  prices:
    <<: *app
    image: muster-demo/prices
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: prices}
    command: [/opt/muster/build/demo/prices]
    deploy: {replicas: 3}
    volumes: ["prices-access:/run/access:ro"]

  orders:
    <<: *app
    image: muster-demo/orders
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: orders}
    command: [/opt/muster/deploy/compose/orders/orders.py]
    deploy: {replicas: 2}
    volumes: ["orders-access:/run/access:ro"]

  shop:
    <<: *app
    image: muster-demo/shop
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: shop}
    command: [/opt/muster/deploy/compose/shop/shop.mjs]
    environment:
      <<: *settings
      CONSOLE_URL: https://127.0.0.1:8761/ui/  # the shop starts last, so it prints this address
      MUSTER_CACHE_DIR: /var/cache/shop  # if no node responds, the shop uses these lists, even after a restart
    depends_on:
      <<: *after-the-nodes
      prices: {condition: service_healthy}
      orders: {condition: service_healthy}
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["shop:/var/cache/shop", "shop-access:/run/access:ro"]

  # It knows nothing of muster. The nodes check it, once cache.json is applied.
  cache:
    <<: *service
    image: muster-demo/cache
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: cache}
    user: demo
    command: [redis-server, --bind, 0.0.0.0, --protected-mode, "no", --save, ""]
    healthcheck:
      <<: *health
      test: [CMD, redis-cli, -u, "redis://127.0.0.1:6379/0", ping]

  prometheus:
    <<: *service
    image: muster-demo/prometheus
    build: {context: ../.., dockerfile: deploy/compose/Dockerfile, target: prometheus}
    user: prometheus
    command:
      - prometheus
      - --config.file=/opt/muster/deploy/compose/prometheus.yml
      - --storage.tsdb.path=/var/lib/prometheus
      - --storage.tsdb.retention.size=100MB
      - --web.listen-address=0.0.0.0:9090
    depends_on: *after-the-nodes
    healthcheck:
      <<: *health
      test: [CMD, curl, --noproxy, "*", -fsS, -m, "2", -o, /dev/null, "http://127.0.0.1:9090/-/ready"]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["prometheus:/var/lib/prometheus", "prometheus-access:/run/access:ro"]

volumes:
  secret: {}
  prices-access: {}
  orders-access: {}
  shop-access: {}
  prometheus-access: {}
  node1: {}
  node2: {}
  node3: {}
  shop: {}
  prometheus: {}
