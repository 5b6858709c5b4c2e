{{- $labels := "{app.kubernetes.io/name: etcd, app.kubernetes.io/instance: db, app.kubernetes.io/component: etcd}" }}
{{- $domain := printf "db-etcd-headless.%s.svc.cluster.local" .Release.Namespace }}
apiVersion: v1
kind: Secret
metadata: {name: db-etcd}
stringData: {etcd-root-password: "an old $ecret"}
---
apiVersion: v1
kind: Service
metadata: {name: db-etcd}
spec:
  selector: {{ $labels }}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: v1
kind: Service
metadata: {name: db-etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db-etcd}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: db-etcd-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: etcd
          image: registry.example.com/etcd:3.5
          command:
            - etcd
            - --name=$(POD)
            - --data-dir=/bitnami/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD).{{ $domain }}:2379
            - --initial-advertise-peer-urls=http://$(POD).{{ $domain }}:2380
            - --initial-cluster={{ range until (int .Values.replicaCount) }}{{ if . }},{{ end }}db-etcd-{{ . }}=http://db-etcd-{{ . }}.{{ $domain }}:2380{{ end }}
            - --initial-cluster-token=etcd-cluster-k8s
            - --heartbeat-interval=300
            - --election-timeout=3000
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCDCTL_DIAL_TIMEOUT, value: 30s}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          readinessProbe: {httpGet: {path: /health, port: client}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 50m}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /bitnami/etcd}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
