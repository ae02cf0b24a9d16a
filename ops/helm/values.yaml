# Chart values. See docs/operations/kubernetes.md for installation, scaling and upgrades.

# The image built from ops/docker, in your registry.
image: holdfast
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Name of the StatefulSet and its Service; empty uses the release name. Immutable after
# installation.
name: ""

# Number of pods, at least 3. Shards are rebalanced automatically when it changes. 0 stops the
# cluster and keeps its data; restart it with the previous number. If it is unchanged or null, an
# upgrade keeps the current count.
replicas: 3

# Initial shard count: at least four per pod at the largest expected size. 16 shards are faster.
shards: 64

# Makes all Redis databases single-slot, for applications written for a standalone Redis. Each is
# then served by one pod. It applies only when the cluster is first installed.
oneSlot: false

# Maximum time for a pod to drain on scale-down.
leaveSeconds: 600

# Item memory per node, in MiB. The container's limit adds the process overhead.
memoryMb: 1024
# CPU request. A node serves requests on one core. No limit is set: throttling would lengthen
# leases.
cpu: "1"

# Time for a node to write a checkpoint of its items on shutdown. 0 derives it from memoryMb.
stopSeconds: 0
# Volume size. Empty derives it from memoryMb, with room to journal all of it. Without durable
# namespaces, 1.25 times memoryMb plus 2Gi is enough. Immutable after installation.
storage: ""
# Empty uses the default storage class.
storageClass: ""

# Namespaces, cluster settings and roles in the format of `cachectl export`, inline or with
# --set-file policy=policy.yaml. Applied after every installation, upgrade and rollback.
policy: null
# Delete the namespaces and users that the policy does not list, as `cachectl apply --prune` does.
prunePolicy: false

tls:
  # If false, anyone who can reach a pod has full read and write access.
  enabled: true
  # If empty, the controller creates a CA and issues and renews all certificates. Otherwise, a
  # Secret with ca.pem, plus node-POD.pem and node-POD.key for each pod.
  nodesSecret: ""
  # Required with nodesSecret: the controller's Secret with ca.pem, client-admin.pem and
  # client-admin.key.
  adminSecret: ""
clusterDomain: cluster.local
# URL of the Kubernetes API for the controller and hooks. Empty uses https://kubernetes.default.svc.
kubernetesApi: ""

# If true, a pod's zone is its host's topology.kubernetes.io/zone label; reading it requires a
# ClusterRole. If false, each host is its own zone.
zonesFromLabels: true

# Use "[::]" if pods have IPv6 addresses.
listenHost: 0.0.0.0

# Create the Service NAME-redis on port 6379 for Redis clients.
redis: false

# Additional `holdfast` flags, such as ["--client-rate=20000"].
extraArgs: []

# Runs `holdfast link` if a target is set. See docs/operations/linked-clusters.md.
link:
  # This region's name in the targets.
  name: ""
  # A second worker keeps the links up while one fails, and doubles their traffic.
  workers: 1
  # The other regions' clusters by name, with the fields of the worker's file. `secret` names a
  # Secret with that cluster's ca.pem and a token, as in {us: {cache: "us.example:7401", secret: us}}.
  targets: {}
  # The URLs of the primary PostgreSQL server and of this region's replicas, or a fixed delay.
  database: ""
  replicas: []
  delay: ""
  # A Secret whose keys become environment variables, for ${PASSWORD} in those URLs.
  envSecret: ""

# Set only while restoring onto new volumes: the first pod waits for a backup, and the others join
# it. docs/operations/kubernetes.md has the steps.
restore: false

prometheus:
  # Create a Prometheus Operator PodMonitor with the job name `holdfast`.
  podMonitor: false
  # Required with TLS: a Secret whose `token` key holds the output of `cachectl user token`.
  tokenSecret: ""
  # Alerting rules for a PrometheusRule: --set-file prometheus.alerts=ops/prometheus/alerts.yml
  alerts: ""
  # Labels by which Prometheus selects both objects, such as {release: kube-prometheus-stack}.
  labels: {}

networkPolicy:
  # If true, only the cluster's own pods and the peers below can reach the nodes.
  enabled: false
  # Peers allowed on every port. Default: all pods in the namespace.
  clients:
    - podSelector: {}
  # Peers allowed on the HTTP port, e.g. [{namespaceSelector: {matchLabels: {name: monitoring}}}].
  monitoring: []

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# User ID of the containers. Use null if the platform assigns one, as OpenShift does.
user: 10001
