# The values used to generate holdfast.yaml from the chart in ops/helm.
tls:
  nodesSecret: holdfast-tls
  adminSecret: holdfast-admin
