{{- $name := include "holdfast.name" . }}
# Headless service. Publishes DNS names for unready and terminating pods too, for peer discovery.
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list . "") | nindent 2 }}
    app: {{ $name | quote }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: {{ $name | quote }}
  # A service mesh would infer plaintext protocols from the names. The ports can have TLS, and
  # 7401 also carries streams that are not HTTP/2.
  ports:
    - name: grpc
      port: 7401
      appProtocol: tcp
    - name: http
      port: 7501
      appProtocol: tcp
{{- if .Values.redis }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list . "-redis") | nindent 2 }}
spec:
  selector:
    app: {{ $name | quote }}
  ports:
    - name: redis
      port: 6379
      appProtocol: tcp
{{- end }}
