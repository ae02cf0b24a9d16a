{{/*
OnDelete forbids the `rollingUpdate` field, which Kubernetes added to the StatefulSet of 0.3.0. A
client-side patch removes it with null. Server-side apply removes only fields that it owns, so there
the first upgrade claims the field, and holds the update back unless all pods are ready.
*/}}
{{- define "holdfast.updateStrategy" -}}
{{- $installed := include "holdfast.installed" . | fromJson -}}
{{- $isApplied := false -}}
{{- $isOwned := false -}}
{{- range dig "metadata" "managedFields" list $installed -}}
  {{- if eq .operation "Apply" -}}
    {{- $isApplied = true -}}
    {{- if dig "fieldsV1" "f:spec" "f:updateStrategy" "" . }}{{ $isOwned = true }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if and $isApplied (not $isOwned) (dig "spec" "updateStrategy" "rollingUpdate" "" $installed) }}
type: RollingUpdate
rollingUpdate:
  partition: {{ lt (int $installed.status.readyReplicas) (int $installed.spec.replicas) | ternary 256 0 }}
{{- else }}
type: OnDelete
{{- if not $isApplied }}
rollingUpdate: null
{{- end }}
{{- end }}
{{- end -}}
