{{- $name := include "holdfast.name" . }}
{{- range $suffix := list "" "-controller" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "holdfast.metadata" (list $ $suffix) | nindent 2 }}
automountServiceAccountToken: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "holdfast.metadata" (list $ $suffix) | nindent 2 }}
rules:
  - apiGroups: ["apps"]
    resources: ["statefulsets"]
    resourceNames: [{{ quote $name }}]
    verbs: ["get"]
  {{- if $suffix }}
  # Every pod that the StatefulSet can have, since `kubectl scale` does not update this role.
  - apiGroups: [""]
    resources: ["pods"]
    resourceNames: [{{ range until 256 }}{{ if not (mod . 8) }}{{ "\n     " }}{{ end }} {{ $name }}-{{ . }},{{ end }}
      ]
    verbs: ["get", "delete"]
  {{- end }}
  {{- if and $suffix (include "holdfast.issues" $) }}
  - apiGroups: [""]
    resources: ["secrets"]
    resourceNames: [{{ $name }}-authority, {{ $name }}-tls, {{ $name }}-admin]
    verbs: ["get", "create", "patch", "update"]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "holdfast.metadata" (list $ $suffix) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ printf "%s%s" $name $suffix | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ printf "%s%s" $name $suffix | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- if .Values.zonesFromLabels }}
{{- $role := printf "holdfast-zones:%s:%s" .Release.Namespace $name }}
---
# Lets pods read the zone label of their Kubernetes node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
rules:
  - apiGroups: [""]
    resources: ["nodes"]
    verbs: ["get"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ $name | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
