{{- $name := include "holdfast.name" . }}
{{- if .Values.prometheus.podMonitor }}
---
# Of pods, not of services: each node is one target, however many services it stands behind.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "holdfast.metadata" (list . "") | nindent 2 }}
    {{- with .Values.prometheus.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app: {{ $name | quote }}
  podMetricsEndpoints:
    - port: http
      # Holdfast's label `namespace` must not give way to that of Kubernetes.
      honorLabels: true
      relabelings:
        - action: replace
          targetLabel: job
          replacement: holdfast
        - action: replace
          sourceLabels: [namespace]
          targetLabel: kubernetes_namespace
        - action: labeldrop
          regex: namespace
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}.{{ .Release.Namespace }}.svc
        ca:
          secret:
            name: {{ include "holdfast.nodesSecret" . | quote }}
            key: ca.pem
      authorization:
        credentials:
          name: {{ required "with TLS, /metrics needs prometheus.tokenSecret" .Values.prometheus.tokenSecret | quote }}
          key: token
      {{- end }}
{{- end }}
{{- with .Values.prometheus.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "holdfast.metadata" (list $ "") | nindent 2 }}
    {{- with $.Values.prometheus.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- required "prometheus.alerts must be the text of a file of rules: use --set-file" (fromYaml .).groups | toYaml | nindent 4 }}
{{- end }}
