# The values with which holdfast.yaml is made from the chart in ops/helm.
tls:
  nodesSecret: holdfast-tls
  adminSecret: holdfast-admin
