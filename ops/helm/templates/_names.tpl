{{/*
The name of everything. Kubernetes adds 11 characters to that of a StatefulSet for a label of 63,
and a service's name is one DNS label. Cutting a name short could give two releases the same.
*/}}
{{- define "holdfast.name" -}}
{{- $name := .Values.name | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name) -}}
{{- fail (printf "%q cannot name a StatefulSet and its service: set name to at most 52 of a-z 0-9 -, beginning with a letter" $name) -}}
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

{{/* Not empty if the controller makes the certificates. */}}
{{- define "holdfast.issues" -}}
{{- if and .Values.tls.enabled (not .Values.tls.nodesSecret) -}}yes{{- end -}}
{{- end -}}
