# docs/guides/kubernetes.md shows how to install the chart.

# Build the image with deploy/image/Dockerfile, and push it to your registry.
image:
  repository: muster
  tag: ""  # the version of the chart
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3

# Required: an existing Secret with the keys `secret`, which the nodes share, and `tokens`, their tokens file.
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

# Runs two pods of muster-sync, which import the Services that have the label muster/import=true. They need the key
# `sync.token` in credentialsSecret, and `ca.crt` in tls.secret. See docs/guides/importing-pods.md.
sync:
  enabled: false
  # The only namespace that they may read. Without one they read all, and a service is named SERVICE.NAMESPACE.
  namespace: ""
  link: kubernetes  # must differ between Kubernetes clusters that share a registry
  extraArgs: []  # such as [--service=shop-*]
  podAnnotations: {}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
