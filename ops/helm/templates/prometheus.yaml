{{- $name := include "holdfast.name" . }}
{{- if .Values.prometheus.podMonitor }}
---
# A PodMonitor rather than a ServiceMonitor, so that each node is scraped exactly once.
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
      interval: 15s
      # Keep Holdfast's `namespace` label instead of the Kubernetes one.
      honorLabels: true
      relabelings:
        - action: replace
          targetLabel: job
          replacement: holdfast
        - action: replace
          targetLabel: holdfast_cluster
          replacement: {{ printf "%s/%s" .Release.Namespace $name | quote }}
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
          name: {{ required "prometheus.tokenSecret is required to scrape /metrics with TLS" .Values.prometheus.tokenSecret | quote }}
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
    {{- required "prometheus.alerts must be the contents of a rules file: use --set-file" (fromYaml .).groups | toYaml | nindent 4 }}
{{- end }}
