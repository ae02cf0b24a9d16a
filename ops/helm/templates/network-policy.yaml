{{- if .Values.networkPolicy.enabled }}
{{- $name := include "holdfast.name" . }}
{{- $link := .Values.link | default dict }}
# Restricts ingress only, so DNS and the Kubernetes API remain reachable.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "holdfast.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app: {{ $name | quote }}
  policyTypes: ["Ingress"]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: app
                operator: In
                values: [{{ quote $name }}, {{ $name }}-controller{{ if or $link.targets $link.replicas $link.delay }}, {{ $name }}-link{{ end }}{{ if .Values.policy }}, {{ $name }}-policy{{ end }}]
    {{- /* A rule with an empty `from` would allow all sources. */}}
    {{- with .Values.networkPolicy.clients }}
    - from: {{ toJson . }}
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - from: {{ toJson . }}
      ports:
        - port: 7501
    {{- end }}
{{- end }}
