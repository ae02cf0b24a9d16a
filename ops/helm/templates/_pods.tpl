{{/* Pod settings shared by the cache nodes and the controller. */}}
{{- define "holdfast.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- with .Values.user }}
  runAsUser: {{ int . }}
  runAsGroup: {{ int . }}
  fsGroup: {{ int . }}
  {{- end }}
  seccompProfile:
    type: RuntimeDefault
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with index $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.container" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: ["ALL"]
{{- end -}}

{{/* For auxiliary containers: namespaces with a ResourceQuota reject containers without these. */}}
{{- define "holdfast.smallResources" -}}
resources:
  requests:
    cpu: 20m
    memory: 128Mi
  limits:
    memory: 256Mi
{{- end -}}

{{- define "holdfast.apiEnv" -}}
- name: NODE_EXTRA_CA_CERTS
  value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
{{- with .Values.kubernetesApi }}
- name: KUBERNETES_API_URL
  value: {{ quote . }}
{{- end }}
{{- end -}}

{{/* The labels and annotations of a pod; takes the root and a suffix for its `app` label. */}}
{{- define "holdfast.podMetadata" -}}
{{- $root := index . 0 -}}
labels:
  app: {{ printf "%s%s" (include "holdfast.name" $root) (index . 1) | quote }}
  {{- with $root.Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- /* Further arguments name emptyDir volumes, which would keep the autoscaler from removing a host. */}}
{{- $annotations := deepCopy ($root.Values.podAnnotations | default dict) }}
{{- with rest (rest .) }}
{{- $key := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" }}
{{- $_ := set $annotations $key (append . (get $annotations $key) | compact | join ",") }}
{{- end }}
{{- with $annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The next three let cachectl in a container reach the cluster as `admin`. */}}
{{- define "holdfast.adminEnv" -}}
- name: XDG_CONFIG_HOME
  value: /run/holdfast/config
- name: HOLDFAST_PROFILE
  value: cluster
{{- end -}}

{{- define "holdfast.adminMounts" -}}
- name: profiles
  mountPath: /run/holdfast/config/holdfast
  readOnly: true
{{- if .Values.tls.enabled }}
- name: admin
  mountPath: /run/holdfast/admin
  readOnly: true
{{- end }}
{{- end -}}

{{- define "holdfast.adminVolumes" -}}
- name: profiles
  configMap:
    name: {{ include "holdfast.name" . }}-profiles
{{- if .Values.tls.enabled }}
- name: admin
  secret:
    {{- if include "holdfast.issues" . }}
    secretName: {{ include "holdfast.name" . }}-admin
    optional: true # the controller creates it
    {{- else }}
    secretName: {{ required "tls.adminSecret is required when tls.nodesSecret is set" .Values.tls.adminSecret | quote }}
    {{- end }}
    defaultMode: 288 # 0440
{{- end }}
{{- end -}}
