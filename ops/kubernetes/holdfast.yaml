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
  # Every pod that the StatefulSet can have, since `kubectl scale` does not update this role.
  - apiGroups: [""]
    resources: ["pods"]
    resourceNames: [
      cache-0, cache-1, cache-2, cache-3, cache-4, cache-5, cache-6, cache-7,
      cache-8, cache-9, cache-10, cache-11, cache-12, cache-13, cache-14, cache-15,
      cache-16, cache-17, cache-18, cache-19, cache-20, cache-21, cache-22, cache-23,
      cache-24, cache-25, cache-26, cache-27, cache-28, cache-29, cache-30, cache-31,
      cache-32, cache-33, cache-34, cache-35, cache-36, cache-37, cache-38, cache-39,
      cache-40, cache-41, cache-42, cache-43, cache-44, cache-45, cache-46, cache-47,
      cache-48, cache-49, cache-50, cache-51, cache-52, cache-53, cache-54, cache-55,
      cache-56, cache-57, cache-58, cache-59, cache-60, cache-61, cache-62, cache-63,
      cache-64, cache-65, cache-66, cache-67, cache-68, cache-69, cache-70, cache-71,
      cache-72, cache-73, cache-74, cache-75, cache-76, cache-77, cache-78, cache-79,
      cache-80, cache-81, cache-82, cache-83, cache-84, cache-85, cache-86, cache-87,
      cache-88, cache-89, cache-90, cache-91, cache-92, cache-93, cache-94, cache-95,
      cache-96, cache-97, cache-98, cache-99, cache-100, cache-101, cache-102, cache-103,
      cache-104, cache-105, cache-106, cache-107, cache-108, cache-109, cache-110, cache-111,
      cache-112, cache-113, cache-114, cache-115, cache-116, cache-117, cache-118, cache-119,
      cache-120, cache-121, cache-122, cache-123, cache-124, cache-125, cache-126, cache-127,
      cache-128, cache-129, cache-130, cache-131, cache-132, cache-133, cache-134, cache-135,
      cache-136, cache-137, cache-138, cache-139, cache-140, cache-141, cache-142, cache-143,
      cache-144, cache-145, cache-146, cache-147, cache-148, cache-149, cache-150, cache-151,
      cache-152, cache-153, cache-154, cache-155, cache-156, cache-157, cache-158, cache-159,
      cache-160, cache-161, cache-162, cache-163, cache-164, cache-165, cache-166, cache-167,
      cache-168, cache-169, cache-170, cache-171, cache-172, cache-173, cache-174, cache-175,
      cache-176, cache-177, cache-178, cache-179, cache-180, cache-181, cache-182, cache-183,
      cache-184, cache-185, cache-186, cache-187, cache-188, cache-189, cache-190, cache-191,
      cache-192, cache-193, cache-194, cache-195, cache-196, cache-197, cache-198, cache-199,
      cache-200, cache-201, cache-202, cache-203, cache-204, cache-205, cache-206, cache-207,
      cache-208, cache-209, cache-210, cache-211, cache-212, cache-213, cache-214, cache-215,
      cache-216, cache-217, cache-218, cache-219, cache-220, cache-221, cache-222, cache-223,
      cache-224, cache-225, cache-226, cache-227, cache-228, cache-229, cache-230, cache-231,
      cache-232, cache-233, cache-234, cache-235, cache-236, cache-237, cache-238, cache-239,
      cache-240, cache-241, cache-242, cache-243, cache-244, cache-245, cache-246, cache-247,
      cache-248, cache-249, cache-250, cache-251, cache-252, cache-253, cache-254, cache-255,
      ]
    verbs: ["get", "delete"]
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
  # A service mesh would infer plaintext protocols from the names. The ports can have TLS, and
  # 7401 also carries streams that are not HTTP/2.
  ports:
    - name: grpc
      port: 7401
      appProtocol: tcp
    - name: http
      port: 7501
      appProtocol: tcp

---
# Rolls out updates, and removes nodes after a scale-down. The cluster keeps serving without it.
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
        app: "cache-controller"
      annotations: {"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes":"restore"}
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
              # With room for cachectl, whose export holds one shard at a time.
              memory: 768Mi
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
            # `cachectl import` reads its file several times, so it cannot use a pipe.
            - name: restore
              mountPath: /run/restore
      volumes:
        - name: restore
          emptyDir: {}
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
  annotations:
    holdfast/configured-replicas: "3"
spec:
  serviceName: "cache"
  replicas: 3
  # No pod becomes ready without a quorum, so they start in parallel.
  podManagementPolicy: Parallel
  # The controller replaces outdated pods. Kubernetes would do so even while another pod is down.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app: "cache"
  template:
    metadata:
      labels:
        app: "cache"
      annotations: {"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes":"place,restore"}
    spec:
      serviceAccountName: "cache"
      # Covers draining, waiting for missing replicas (20 s), and --stop-timeout.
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
            - --stop-timeout=25s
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
