{{- $name := include "holdfast.name" . }}
{{- $domain := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- $memory := int .Values.memoryMb }}
{{- $limit := add $memory 320 (min (div $memory 4) 256) }}
{{- $stop := include "holdfast.stopSeconds" . }}
{{- /* Pods that are not listed as voters join, instead of bootstrapping a cluster. */}}
{{- $voters := ternary 3 1 (not .Values.restore) }}
{{- if has (int .Values.replicas) (list 1 2) }}
{{- fail "replicas must be 3 or more (three pods bootstrap the cluster), or 0 to stop it" }}
{{- end }}
{{- if hasKey .Values.podLabels "app" }}
{{- fail "podLabels must not contain `app`: the StatefulSet's selector uses it" }}
{{- end }}
{{- /* The pod template must not depend on the replica count, so that scaling restarts no pod. */}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "holdfast.metadata" (list . "") | nindent 2 }}
  annotations:
    holdfast/configured-replicas: {{ include "holdfast.configuredReplicas" . | quote }}
spec:
  serviceName: {{ $name | quote }}
  replicas: {{ include "holdfast.replicas" . }}
  # No pod becomes ready without a quorum, so they start in parallel.
  podManagementPolicy: Parallel
  # The controller replaces outdated pods. Kubernetes would do so even while another pod is down.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app: {{ $name | quote }}
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list . "" "place" "restore") | nindent 6 }}
    spec:
      serviceAccountName: {{ $name | quote }}
      # Covers draining, waiting for missing replicas (20 s), and --stop-timeout.
      terminationGracePeriodSeconds: {{ add (int .Values.leaveSeconds) 50 $stop }}
      {{- include "holdfast.pod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      # Two pods share a host only if there are fewer hosts than pods.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: {{ $name | quote }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: {{ $name | quote }}
      {{- if or .Values.zonesFromLabels .Values.tls.enabled .Values.restore }}
      initContainers:
      {{- end }}
        {{- if .Values.zonesFromLabels }}
        - name: zone
          {{- include "holdfast.container" . | nindent 10 }}
          {{- include "holdfast.smallResources" . | nindent 10 }}
          command: ["node", "/opt/holdfast/zone.mjs", "/run/holdfast/place/node.json"]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            {{- include "holdfast.apiEnv" . | nindent 12 }}
          volumeMounts:
            - name: place
              mountPath: /run/holdfast/place
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: certificate
          {{- include "holdfast.container" . | nindent 10 }}
          {{- include "holdfast.smallResources" . | nindent 10 }}
          command:
            - sh
            - -c
            - echo "waiting for $0"; until [ -s "$0" ]; do sleep 1; done
            - /run/holdfast/tls/node-$(POD_NAME).pem
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          volumeMounts:
            - name: tls
              mountPath: /run/holdfast/tls
              readOnly: true
        {{- end }}
        {{- if .Values.restore }}
        - name: restore
          {{- include "holdfast.container" . | nindent 10 }}
          {{- include "holdfast.smallResources" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              [ "$POD_NAME" = {{ $name }}-0 ] || exit 0
              # A volume with a log is in use, unless a recovery into it has not finished.
              if [ -e /var/lib/holdfast/raft ] && [ ! -e /run/restore/backup ] &&
                [ ! -e /var/lib/holdfast/recovery-unfinished ]; then exit 0; fi
              echo "waiting for /run/restore/backup, and then /run/restore/ready"
              until rm /run/restore/ready 2>/dev/null; do sleep 1; done
              holdfast --recover-from /run/restore/backup --data /var/lib/holdfast --id "$POD_NAME" &&
                mv /run/restore/backup /run/restore/used
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: restore
              mountPath: /run/restore
        {{- end }}
      containers:
        - name: node
          {{- include "holdfast.container" . | nindent 10 }}
          args:
            - --id=$(POD_NAME)
            {{- if .Values.zonesFromLabels }}
            - --config=/run/holdfast/place/node.json
            {{- else }}
            - --zone=$(NODE_NAME)
            {{- end }}
            - --data=/var/lib/holdfast
            - --rejoin
            - --shards={{ .Values.shards }}
            {{- if .Values.oneSlot }}
            - --one-slot
            {{- end }}
            - --memory={{ $memory }}mb
            {{- if not (contains "--stop-timeout" (join " " .Values.extraArgs)) }}
            - --stop-timeout={{ $stop }}s
            {{- end }}
            - --listen={{ .Values.listenHost }}:7401
            - --advertise=$(POD_NAME).{{ $domain }}:7401
            - --http={{ .Values.listenHost }}:7501
            - --voters={{ range $pod := until $voters }}{{ if $pod }},{{ end }}{{ $name }}-{{ $pod }}@{{ $name }}-{{ $pod }}.{{ $domain }}:7401{{ end }}
            {{- if .Values.redis }}
            - --redis-proxy={{ .Values.listenHost }}:6379
            {{- end }}
            {{- if .Values.tls.enabled }}
            - --tls-cert=/run/holdfast/tls/node-$(POD_NAME).pem
            - --tls-key=/run/holdfast/tls/node-$(POD_NAME).key
            - --tls-ca=/run/holdfast/tls/ca.pem
            {{- else }}
            - --insecure
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            {{- include "holdfast.apiEnv" . | nindent 12 }}
          ports:
            - name: grpc
              containerPort: 7401
            - name: http
              containerPort: 7501
            {{- if .Values.redis }}
            - name: redis
              containerPort: 6379
            {{- end }}
          # A new pod counts as started only once every shard is fully replicated and the Raft
          # quorum tolerates another failure, so a rolling update never stops the last replica or
          # breaks the quorum. A pod that is down already blocks the update, so the others wait only
          # two minutes for it.
          startupProbe:
            httpGet:
              path: /readyz/copies?patience=120
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 2
            # One month: restarting this pod would not bring another node back.
            failureThreshold: 1296000
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 2
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # On scale-down, wait until the node is removed. Otherwise wait until all of its
              # primaries have a backup; on SIGTERM it fails over to them.
              exec:
                command:
                  - sh
                  - -c
                  - node /opt/holdfast/leave.mjs {{ .Release.Namespace }} {{ $name }} {{ int .Values.leaveSeconds }}; node /opt/holdfast/ready.mjs copies 20
          resources:
            requests:
              cpu: {{ .Values.cpu | quote }}
              memory: {{ $limit }}Mi
            limits:
              memory: {{ $limit }}Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: place
              mountPath: /run/holdfast/place
              readOnly: true
            {{- if .Values.tls.enabled }}
            - name: tls
              mountPath: /run/holdfast/tls
              readOnly: true
            {{- end }}
      volumes:
        - name: place
          emptyDir: {}
        {{- if .Values.restore }}
        - name: restore
          emptyDir: {}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ include "holdfast.nodesSecret" . | quote }}
            {{- if include "holdfast.issues" . }}
            optional: true # the controller creates it
            {{- end }}
            defaultMode: 288 # 0440
        {{- end }}
  {{- /* No labels: volumeClaimTemplates are immutable. */}}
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
            storage: {{ include "holdfast.storage" . | quote }}
---
# Node drains evict one pod at a time, and wait until the cluster is fully replicated again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "holdfast.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: {{ $name | quote }}
