# Settings of the chart. docs/operations/kubernetes.md says how to install, scale and upgrade it.

# The image of ops/docker, in your registry.
image: holdfast
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the StatefulSet and its service; empty = that of the release. Fixed once installed.
name: ""

# Three or more. New pods get their share, and superfluous ones give theirs back. 0 stops the
# cluster and keeps everything: start it again with the number that it had.
replicas: 3

# Shards of a new cluster: four or more for each pod that it may come to have. 16 are faster.
shards: 64

# How long a superfluous pod may take to give its copies back.
leaveSeconds: 600

# Memory for items of each node, in MiB. The container gets what a node needs beside it.
memoryMb: 1024
# A node uses one core for requests. There is no limit: throttling would make leases longer.
cpu: "1"

# A node writes its items here when it stops. Fixed once installed, as in every StatefulSet.
storage: 4Gi
# Empty = the default class.
storageClass: ""

tls:
  # false = anybody who reaches a pod may read and change everything.
  enabled: true
  # Empty = the controller makes an authority, and issues and renews all certificates. Otherwise
  # a secret with ca.pem, and node-POD.pem and node-POD.key for each pod.
  nodesSecret: ""
  # With nodesSecret: one with ca.pem, client-admin.pem and client-admin.key, for the controller.
  adminSecret: ""
clusterDomain: cluster.local

# true = a pod's zone is the label topology.kubernetes.io/zone of its machine, which takes a
# ClusterRole to read. false = each machine is a zone.
zonesFromLabels: true

# "[::]" where pods have IPv6 addresses.
listenHost: 0.0.0.0

# A service NAME-redis on port 6379, for any client of Redis.
redis: false

# More flags of `holdfast`, as ["--client-rate=20000"].
extraArgs: []

prometheus:
  # A PodMonitor of the Prometheus operator, with the job `holdfast`.
  podMonitor: false
  # With TLS: a secret whose key `token` holds what `cachectl user token` prints.
  tokenSecret: ""
  # The rules of a PrometheusRule: --set-file prometheus.alerts=ops/prometheus/alerts.yml
  alerts: ""
  # By which your Prometheus selects both, as {release: kube-prometheus-stack}.
  labels: {}

networkPolicy:
  # true = only the cluster's own pods and the peers below reach the nodes.
  enabled: false
  # Who may reach every port. Default: all pods of the namespace.
  clients:
    - podSelector: {}
  # Who may reach the HTTP port, as [{namespaceSelector: {matchLabels: {name: monitoring}}}].
  monitoring: []

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# null where the platform chooses users itself, as OpenShift does.
user: 10001
