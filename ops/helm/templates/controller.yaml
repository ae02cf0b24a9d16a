{{- $name := include "holdfast.name" . }}
{{- $issues := include "holdfast.issues" . }}
# Rolls out updates, and removes nodes after a scale-down. The cluster keeps serving without it.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "holdfast.metadata" (list . "-controller") | nindent 2 }}
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: {{ $name }}-controller
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list . "-controller" "restore") | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}-controller
      {{- include "holdfast.pod" . | nindent 6 }}
      containers:
        - name: controller
          {{- include "holdfast.container" . | nindent 10 }}
          resources:
            requests:
              cpu: 20m
              memory: 128Mi
            limits:
              # With room for cachectl, whose export holds one shard at a time.
              memory: {{ add 512 (div (int .Values.memoryMb) (ternary 4 1 (not .Values.oneSlot))) }}Mi
          args:
            - controller
            - --name={{ $name }}
            - --namespace={{ .Release.Namespace }}
            {{- if .Values.tls.enabled }}
            - --credentials=/run/holdfast/admin
            {{- end }}
            {{- if $issues }}
            - --issue
            - --domain={{ .Values.clusterDomain }}
            {{- end }}
          env:
            {{- include "holdfast.apiEnv" . | nindent 12 }}
            {{- include "holdfast.adminEnv" . | nindent 12 }}
          volumeMounts:
            {{- include "holdfast.adminMounts" . | nindent 12 }}
            # `cachectl import` reads its file several times, so it cannot use a pipe.
            - name: restore
              mountPath: /run/restore
      volumes:
        - name: restore
          emptyDir: {}
        {{- include "holdfast.adminVolumes" . | nindent 8 }}
---
{{- $profile := dict "endpoints" (list (printf "%s.%s.svc:7401" $name .Release.Namespace)) }}
{{- if .Values.tls.enabled }}
{{- range $field, $file := dict "ca" "ca.pem" "cert" "client-admin.pem" "key" "client-admin.key" }}
{{- $_ := set $profile $field (printf "/run/holdfast/admin/%s" $file) }}
{{- end }}
{{- end }}
# Lets cachectl in the controller's pod reach the cluster as `admin`.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list . "-profiles") | nindent 2 }}
data:
  profiles.json: {{ dict "cluster" $profile | toJson | squote }}
{{- if $issues }}
{{- /* The controller creates its secrets. Helm would delete one that it owns, and with it the CA. */}}
{{- range list "-authority" "-tls" "-admin" }}
{{- $annotations := lookup "v1" "Secret" $.Release.Namespace (print $name .) | dig "metadata" "annotations" dict }}
{{- if and (hasKey $annotations "meta.helm.sh/release-name") (not (hasKey $annotations "helm.sh/resource-policy")) }}
{{- include "holdfast.refuseUpgrade" (printf "the secret %s%s" $name .) }}
{{- end }}
{{- end }}
{{- end }}
