{{- $link := .Values.link | default dict }}
{{- if or $link.targets $link.replicas $link.delay }}
{{- $name := include "holdfast.name" . }}
{{- if gt (len $name) 47 }}
{{- fail "with link, name may have at most 47 characters" }}
{{- end }}
{{- $config := dict "cache" (printf "%s.%s.svc:7401" $name .Release.Namespace) "state" "/data/link.json" "http" (printf "%s:7501" .Values.listenHost) }}
{{- if .Values.tls.enabled }}
{{- $_ := set $config "tls" (dict "ca" "/run/holdfast/admin/ca.pem" "cert" "/run/holdfast/admin/client-admin.pem" "key" "/run/holdfast/admin/client-admin.key") }}
{{- end }}
{{- range $field := list "name" "database" "replicas" "delay" }}
{{- with index $link $field }}{{ $_ := set $config $field . }}{{ end }}
{{- end }}
{{- /* Pod addresses of another Kubernetes cluster are rarely reachable, hence endpoints_only. */}}
{{- $targets := dict }}
{{- $secrets := list }}
{{- range $target, $given := $link.targets }}
{{- $fields := omit $given "secret" | mergeOverwrite (dict "endpoints_only" true) }}
{{- with $given.secret }}
{{- $_ := set $fields "tls" (dict "ca" (printf "/run/holdfast/target-%d/ca.pem" (len $secrets))) }}
{{- $_ := set $fields "token_file" (printf "/run/holdfast/target-%d/token" (len $secrets)) }}
{{- $secrets = append $secrets . }}
{{- end }}
{{- $_ := set $targets $target $fields }}
{{- end }}
{{- $_ := set $config "targets" $targets }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list . "-link") | nindent 2 }}
data:
  link.yaml: {{ toYaml $config | toJson }}
---
# A StatefulSet, because the state file preserves a backlog that has left the link logs.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "holdfast.metadata" (list . "-link") | nindent 2 }}
spec:
  serviceName: {{ $name }}-link
  replicas: {{ eq (include "holdfast.replicas" .) "0" | ternary 0 ($link.workers | default 1) }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: {{ $name }}-link
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list . "-link") | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      {{- include "holdfast.pod" . | nindent 6 }}
      containers:
        - name: link
          {{- include "holdfast.container" . | nindent 10 }}
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 1Gi
          args: ["link", "--config=/run/holdfast/link/link.yaml"]
          {{- with $link.envSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          env:
            # Restarts the pod when its configuration changes.
            - name: LINK_CONFIG_HASH
              value: {{ toYaml $config | sha256sum | quote }}
          ports:
            - name: http
              containerPort: 7501
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
          volumeMounts:
            {{- include "holdfast.adminMounts" . | nindent 12 }}
            - name: config
              mountPath: /run/holdfast/link
              readOnly: true
            {{- range $at, $secret := $secrets }}
            - name: target-{{ $at }}
              mountPath: /run/holdfast/target-{{ $at }}
              readOnly: true
            {{- end }}
            - name: data
              mountPath: /data
      volumes:
        {{- include "holdfast.adminVolumes" . | nindent 8 }}
        - name: config
          configMap:
            name: {{ $name }}-link
        {{- range $at, $secret := $secrets }}
        - name: target-{{ $at }}
          secret:
            secretName: {{ quote $secret }}
            items: [{ key: ca.pem, path: ca.pem }, { key: token, path: token }]
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: 1Gi
{{- end }}
