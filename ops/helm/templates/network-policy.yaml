{{- if .Values.networkPolicy.enabled }}
{{- $name := include "holdfast.name" . }}
# Only about what comes in, so DNS and Kubernetes' API stay within reach.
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
                values: [{{ quote $name }}, {{ $name }}-controller]
    {{- /* A rule with an empty `from` would let everybody in. */}}
    {{- with .Values.networkPolicy.clients }}
    - from: {{ toJson . }}
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - from: {{ toJson . }}
      ports:
        - port: 7501
    {{- end }}
{{- end }}
