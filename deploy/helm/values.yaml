# docs/guides/kubernetes.md shows how to install the chart.

# Build the image with deploy/image/Dockerfile, and push it to your registry.
image:
  repository: muster
  tag: ""  # the version of the chart
  pullPolicy: IfNotPresent
imagePullSecrets: []

nodes:
  enabled: true  # false runs only muster-sync, for the registry in sync.nodes

replicas: 3

# Required for nodes: an existing Secret with the keys `secret`, which the nodes share, and `tokens`, their tokens file.
credentialsSecret: ""

tls:
  # Turn it off only if the network encrypts: tokens are then sent in plain text.
  enabled: true
  # Required with TLS: an existing Secret with the keys `tls.crt` and `tls.key`, such as cert-manager makes.
  secret: ""

# Settings of musterd, as in docs/reference/configuration.md. A change restarts one pod after the other. For example:
#   crash_detection: {allow: [10.244.0.0/16]}
#   lease: {duration_s: 30}
settings: {}
# An existing Secret whose keys are further variables of musterd, such as MUSTER_EUREKA_PEERS.
settingsSecret: ""

# For the files that settings name, as in a pod's `volumes` and `volumeMounts`.
extraVolumes: []
extraVolumeMounts: []

# Without a volume, a new pod is a new node, and drains and checked instances are lost if all pods end together.
persistence:
  enabled: true
  size: 1Gi
  storageClass: ""  # the cluster's default

# Exposes the nodes to machines, with the Service NAME-external, and NAME-external-dns if DNS is on. Put the pod
# network into settings.cluster.allow, so that no machine can join as a node.
external:
  enabled: false
  type: LoadBalancer  # or NodePort
  annotations: {}  # such as the one with which your cloud makes an internal load balancer
  loadBalancerClass: ""
  sourceRanges: []  # required for a LoadBalancer: the networks that may connect, such as [10.0.0.0/8]
  # Fixed numbers, such as {https: 30761, nacos: 30848, consul: 30500, dns: 30600}. With the type NodePort, Nacos's API
  # needs `nacos`, and its gRPC port is that plus 1000. So it can be at most 31767 in the usual range of node ports.
  nodePorts: {}
  # Local keeps the clients' addresses, which the nodes need for cluster.allow, dns.allow, the networks of
  # tokens, rate limits and default addresses.
  trafficPolicy: Local

clusterDomain: cluster.local
ipv6: false  # listen on IPv6 too
fullnameOverride: ""

# For up to 1,000 programs. docs/guides/sizing.md has larger fleets.
resources:
  requests: {cpu: 100m, memory: 128Mi}

# On OpenShift, which chooses them, set the three numbers to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}  # the chart adds a preference for different machines and zones

# Runs two pods of muster-sync, which import the Services that have the label muster/import=true.
# See docs/guides/importing-pods.md.
sync:
  enabled: false
  # The only namespace that they may read. Without one they read all, and a service is named SERVICE.NAMESPACE.
  namespace: ""
  # Must differ between Kubernetes clusters that share a registry. Required with `nodes`; otherwise `kubernetes`.
  link: ""
  nodes: []  # the URLs of a registry outside this release, such as [https://muster-1.example.com:8761]
  # Existing Secrets with the keys `sync.token` and `ca.crt`. For this release's nodes, the defaults are
  # credentialsSecret and tls.secret. For another registry, they are no token, and the system's CAs.
  tokenSecret: ""
  caSecret: ""
  proxySecret: ""  # an existing Secret whose key `proxy.login` has USER:PASSWORD, for --proxy in extraArgs
  extraArgs: []  # such as [--service=shop-*]
  podAnnotations: {}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
