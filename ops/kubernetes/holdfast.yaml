# Made from ops/helm and values.yaml; docs/operations/kubernetes.md says how to use it.
---
# Node drains evict one pod at a time, and wait until the cluster is fully replicated again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: "cache"

---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
automountServiceAccountToken: true
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "cache-controller"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
automountServiceAccountToken: true
---
# Lets cachectl in the controller's pod reach the cluster as `admin`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "cache-profiles"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
data:
  profiles.json: '{"cluster":{"ca":"/run/holdfast/admin/ca.pem","cert":"/run/holdfast/admin/client-admin.pem","endpoints":["cache.holdfast.svc:7401"],"key":"/run/holdfast/admin/client-admin.key"}}'

---
# Lets pods read the zone label of their Kubernetes node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: holdfast-zones:holdfast:cache
rules:
  - apiGroups: [""]
    resources: ["nodes"]
    verbs: ["get"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: holdfast-zones:holdfast:cache
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: holdfast-zones:holdfast:cache
subjects:
  - kind: ServiceAccount
    name: "cache"
    namespace: "holdfast"

---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
rules:
  - apiGroups: ["apps"]
    resources: ["statefulsets"]
    resourceNames: ["cache"]
    verbs: ["get"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "cache-controller"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
rules:
  - apiGroups: ["apps"]
    resources: ["statefulsets"]
    resourceNames: ["cache"]
    verbs: ["get"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "cache"
subjects:
  - kind: ServiceAccount
    name: "cache"
    namespace: "holdfast"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "cache-controller"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "cache-controller"
subjects:
  - kind: ServiceAccount
    name: "cache-controller"
    namespace: "holdfast"
---
# Headless service. Publishes DNS names for unready and terminating pods too, for peer discovery.
apiVersion: v1
kind: Service
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
    app: "cache"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: "cache"
  ports:
    - name: grpc
      port: 7401
    - name: http
      port: 7501

---
# Drains and removes nodes after a scale-down. The cluster keeps serving without it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "cache-controller"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: cache-controller
  template:
    metadata:
      labels:
        app: cache-controller
    spec:
      serviceAccountName: cache-controller
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: "holdfast"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          resources:
            requests:
              cpu: 20m
              memory: 128Mi
            limits:
              memory: 256Mi
          args:
            - controller
            - --name=cache
            - --namespace=holdfast
            - --credentials=/run/holdfast/admin
          env:
            - name: NODE_EXTRA_CA_CERTS
              value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
            - name: XDG_CONFIG_HOME
              value: /run/holdfast/config
            - name: HOLDFAST_PROFILE
              value: cluster
          volumeMounts:
            - name: profiles
              mountPath: /run/holdfast/config/holdfast
              readOnly: true
            - name: admin
              mountPath: /run/holdfast/admin
              readOnly: true
      volumes:
        - name: profiles
          configMap:
            name: cache-profiles
        - name: admin
          secret:
            secretName: "holdfast-admin"
            defaultMode: 288 # 0440
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "cache"
  namespace: "holdfast"
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "cache"
spec:
  serviceName: "cache"
  replicas: 3
  # No pod becomes ready without a quorum, so they start in parallel. Updates are still one at a
  # time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: "cache"
  template:
    metadata:
      labels:
        app: "cache"
    spec:
      serviceAccountName: "cache"
      # Covers draining, waiting for missing replicas (20 s), and --stop-timeout (25 s).
      terminationGracePeriodSeconds: 675
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      # Two pods share a host only if there are fewer hosts than pods.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: "cache"
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: "cache"
      initContainers:
        - name: zone
          image: "holdfast"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          resources:
            requests:
              cpu: 20m
              memory: 128Mi
            limits:
              memory: 256Mi
          command: ["node", "/opt/holdfast/zone.mjs", "/run/holdfast/place/node.json"]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: NODE_EXTRA_CA_CERTS
              value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          volumeMounts:
            - name: place
              mountPath: /run/holdfast/place
        - name: certificate
          image: "holdfast"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          resources:
            requests:
              cpu: 20m
              memory: 128Mi
            limits:
              memory: 256Mi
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
      containers:
        - name: node
          image: "holdfast"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          args:
            - --id=$(POD_NAME)
            - --config=/run/holdfast/place/node.json
            - --data=/var/lib/holdfast
            - --rejoin
            - --shards=64
            - --memory=1024mb
            - --listen=0.0.0.0:7401
            - --advertise=$(POD_NAME).cache.holdfast.svc:7401
            - --http=0.0.0.0:7501
            - --voters=cache-0@cache-0.cache.holdfast.svc:7401,cache-1@cache-1.cache.holdfast.svc:7401,cache-2@cache-2.cache.holdfast.svc:7401
            - --tls-cert=/run/holdfast/tls/node-$(POD_NAME).pem
            - --tls-key=/run/holdfast/tls/node-$(POD_NAME).key
            - --tls-ca=/run/holdfast/tls/ca.pem
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: NODE_EXTRA_CA_CERTS
              value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          ports:
            - name: grpc
              containerPort: 7401
            - name: http
              containerPort: 7501
          # A new pod counts as started only once every shard is fully replicated and the Raft
          # quorum tolerates another failure, so a rolling update never stops the last replica or
          # breaks the quorum. A pod that is down already blocks the update, so the others wait only
          # two minutes for it.
          startupProbe:
            httpGet:
              path: /readyz/copies?patience=120
              port: http
              scheme: HTTPS
            periodSeconds: 2
            # One month: restarting this pod would not bring another node back.
            failureThreshold: 1296000
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 2
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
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
                  - node /opt/holdfast/leave.mjs holdfast cache 600; node /opt/holdfast/ready.mjs copies 20
          resources:
            requests:
              cpu: "1"
              memory: 1600Mi
            limits:
              memory: 1600Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: place
              mountPath: /run/holdfast/place
              readOnly: true
            - name: tls
              mountPath: /run/holdfast/tls
              readOnly: true
      volumes:
        - name: place
          emptyDir: {}
        - name: tls
          secret:
            secretName: "holdfast-tls"
            defaultMode: 288 # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: "4Gi"
