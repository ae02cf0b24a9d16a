{{- if and .Values.policy (ne (include "holdfast.replicas" .) "0") }}
{{- $name := include "holdfast.name" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list . "-policy") | nindent 2 }}
data:
  policy.yaml: {{ kindIs "string" .Values.policy | ternary .Values.policy (toYaml .Values.policy) | toJson }}
---
# A hook, so that an invalid policy fails the release. The job is kept for its log.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "holdfast.metadata" (list . "-policy") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 1800
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list . "-policy") | nindent 6 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "holdfast.pod" . | nindent 6 }}
      containers:
        - name: apply
          {{- include "holdfast.container" . | nindent 10 }}
          {{- include "holdfast.smallResources" . | nindent 10 }}
          command:
            - sh
            - -c
            - until cachectl export >/dev/null; do sleep 5; done; exec cachectl apply -f /run/holdfast/policy/policy.yaml{{ if .Values.prunePolicy }} --prune{{ end }}
          env:
            {{- include "holdfast.adminEnv" . | nindent 12 }}
          volumeMounts:
            {{- include "holdfast.adminMounts" . | nindent 12 }}
            - name: policy
              mountPath: /run/holdfast/policy
              readOnly: true
      volumes:
        {{- include "holdfast.adminVolumes" . | nindent 8 }}
        - name: policy
          configMap:
            name: {{ $name }}-policy
{{- end }}
