# The values used to generate holdfast.yaml from the chart in ops/helm.
tls:
  nodesSecret: holdfast-tls
  adminSecret: holdfast-admin
# Kubernetes cannot change it in installed copies of the manifest. Raise it for durable namespaces.
storage: 4Gi
