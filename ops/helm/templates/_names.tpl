{{/*
The base name of all objects. Kubernetes appends 11 characters to a StatefulSet's name in a label
limited to 63, and a Service name is one DNS label. Truncating could make two releases collide.
*/}}
{{- define "holdfast.name" -}}
{{- $name := .Values.name | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name) -}}
{{- fail (printf "invalid StatefulSet name %q: set name to at most 52 characters of a-z 0-9 -, starting with a letter" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The metadata of an object; takes the root and a suffix for its name. */}}
{{- define "holdfast.metadata" -}}
{{- $root := index . 0 -}}
name: {{ printf "%s%s" (include "holdfast.name" $root) (index . 1) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  app.kubernetes.io/name: holdfast
  app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
{{- end -}}

{{- define "holdfast.nodesSecret" -}}
{{- .Values.tls.nodesSecret | default (printf "%s-tls" (include "holdfast.name" .)) -}}
{{- end -}}

{{/* Non-empty if the controller issues the certificates. */}}
{{- define "holdfast.issues" -}}
{{- if and .Values.tls.enabled (not .Values.tls.nodesSecret) -}}yes{{- end -}}
{{- end -}}
