{{- $name := include "holdfast.name" . }}
{{- $issues := include "holdfast.issues" . }}
{{- $admin := printf "%s-admin" $name }}
{{- if and .Values.tls.enabled (not $issues) }}
{{- $admin = required "tls.adminSecret is required when tls.nodesSecret is set" .Values.tls.adminSecret }}
{{- end }}
# Drains and removes nodes after a scale-down. The cluster keeps serving without it.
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
      labels:
        app: {{ $name }}-controller
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}-controller
      {{- include "holdfast.pod" . | nindent 6 }}
      containers:
        - name: controller
          {{- include "holdfast.container" . | nindent 10 }}
          {{- include "holdfast.smallResources" . | nindent 10 }}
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
            {{- include "holdfast.apiAuthority" . | nindent 12 }}
            - name: XDG_CONFIG_HOME
              value: /run/holdfast/config
            - name: HOLDFAST_PROFILE
              value: cluster
          volumeMounts:
            - name: profiles
              mountPath: /run/holdfast/config/holdfast
              readOnly: true
            {{- if .Values.tls.enabled }}
            - name: admin
              mountPath: /run/holdfast/admin
              readOnly: true
            {{- end }}
      volumes:
        - name: profiles
          configMap:
            name: {{ $name }}-profiles
        {{- if .Values.tls.enabled }}
        - name: admin
          secret:
            secretName: {{ $admin | quote }}
            defaultMode: 288 # 0440
        {{- end }}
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
{{- range list "-authority" "-tls" "-admin" }}
---
# Populated by the controller. It is created here so that the controller needs no `create`
# permission.
apiVersion: v1
kind: Secret
metadata:
  {{- include "holdfast.metadata" (list $ .) | nindent 2 }}
type: Opaque
{{- end }}
{{- end }}
