# Three members in a StatefulSet, without TLS, users or an archive: the Helm chart has those. The image comes from packaging/docker/Dockerfile; put it where the nodes can pull it and set its name below.
#   kubectl apply -f packaging/kubernetes/tenet.yaml
#   kubectl -n tenet exec tenet-0 -- tenetctl status
apiVersion: v1
kind: Namespace
metadata:
  name: tenet
---
# Peers find each other by stable names, before they are ready: readiness needs a quorum.
apiVersion: v1
kind: Service
metadata:
  name: tenet-peers
  namespace: tenet
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: tenet}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: tenet
  namespace: tenet
spec:
  selector: {app: tenet}
  ports:
    - {name: client, port: 2379}
---
# Never two members down at once by somebody's choice.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tenet
  namespace: tenet
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: tenet}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tenet
  namespace: tenet
spec:
  serviceName: tenet-peers
  replicas: 3
  # All at once: none of them is ready before a quorum runs.
  podManagementPolicy: Parallel
  # Longer than DNS caches a pod's old address. Otherwise an update stops the next member before the others can dial this one.
  minReadySeconds: 35
  selector:
    matchLabels: {app: tenet}
  template:
    metadata:
      labels: {app: tenet}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 2379
        fsGroup: 2379
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: tenet}
      containers:
        - name: tenet
          image: tenet:local
          args:
            - --name=$(POD)
            - --data-dir=/var/lib/tenet
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).tenet-peers.tenet.svc:2379
            - --initial-advertise-peer-urls=http://$(POD).tenet-peers.tenet.svc:2380
            - --initial-cluster=tenet-0=http://tenet-0.tenet-peers.tenet.svc:2380,tenet-1=http://tenet-1.tenet-peers.tenet.svc:2380,tenet-2=http://tenet-2.tenet-peers.tenet.svc:2380
            - --initial-cluster-token=tenet
            - --initial-cluster-state=new
            - --auto-compaction-retention=1h
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # A recovery may take its time; a member without a quorum is alive, and restarting it would not help.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/tenet}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 8Gi}
