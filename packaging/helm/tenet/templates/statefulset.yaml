{{- $name := include "tenet.name" . }}
{{- $archive := .Values.archive }}
{{- $settings := include "tenet.settings" . | fromYaml }}
{{- $clients := $settings.clientTls | ternary "https" "http" }}
{{- $peers := $settings.peerTls | ternary "https" "http" }}
{{- /* The Secrets in /etc/tenet, by their directories. */}}
{{- $mounted := dict }}
{{- if $settings.clientTls }}{{ $_ := set $mounted "server" (printf "%s-server" $name) }}{{ end }}
{{- if $settings.peerTls }}{{ $_ := set $mounted "peer" (printf "%s-peer" $name) }}{{ end }}
{{- if eq $settings.login "certificate" }}{{ $_ := set $mounted "root" (printf "%s-user-root" $name) }}{{ end }}
{{- if eq $settings.login "password" }}{{ $_ := set $mounted "token-key" (printf "%s-token-key" $name) }}{{ end }}
{{- if $archive.enabled }}{{ $_ := set $mounted "archive-key" (include "tenet.archiveKeySecret" .) }}{{ end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tenet.memberLabels" . | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "tenet.peerService" . }}
  replicas: {{ .Values.replicas }}
  # All at once: none of them is ready before a quorum runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "tenet.memberLabels" . | nindent 6 }}
  # Nothing here depends on the plan, so a change of the size, the users or the request to restore restarts no member.
  template:
    metadata:
      {{- $labels := merge (include "tenet.memberLabels" . | fromYaml) (.Values.podLabels | default dict) }}
      {{- /* AKS gives a workload identity only to pods with this label. */}}
      {{- if and (hasPrefix "azblob:" .Values.archive.url) (hasKey (.Values.serviceAccount.annotations | default dict) "azure.workload.identity/client-id") }}
        {{- $labels = merge $labels (dict "azure.workload.identity/use" "true") }}
      {{- end }}
      labels: {{ toJson $labels }}
      annotations: {{ merge (dict) .Values.podAnnotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "2381") | toJson }}
    spec:
      {{- include "tenet.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: 60
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          {{- if .Values.oneMemberPerNode }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "tenet.memberLabels" . | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{- include "tenet.memberLabels" . | nindent 20 }}
      {{- end }}
      containers:
        - name: tenet
          command: [tenet, kubernetes, member{{ if eq $settings.login "none" }}, --without-users{{ end }}]
          args:
            - --name=$(POD)
            - --cluster-name={{ .Release.Namespace }}/{{ $name }}
            - --data-dir=/var/lib/tenet/data
            - --listen-client-urls={{ $clients }}://0.0.0.0:2379
            - --advertise-client-urls={{ $clients }}://$(POD).$(DOMAIN):2379
            - --listen-peer-urls={{ $peers }}://0.0.0.0:2380
            - --initial-advertise-peer-urls={{ $peers }}://$(POD).$(DOMAIN):2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            {{- if $settings.clientTls }}
            - --cert-file=/etc/tenet/server/tls.crt
            - --key-file=/etc/tenet/server/tls.key
            {{- end }}
            {{- if eq $settings.login "certificate" }}
            - --client-cert-auth
            - --client-cert-gateway-identity
            - --trusted-ca-file=/etc/tenet/server/ca.crt
            {{- else if eq $settings.login "password" }}
            # A signed token outlasts the restart of a member.
            - --auth-token=jwt,priv-key=/etc/tenet/token-key/token.key,sign-method=ES256,ttl=10m
            {{- end }}
            {{- if $settings.peerTls }}
            - --peer-client-cert-auth
            - --peer-cert-file=/etc/tenet/peer/tls.crt
            - --peer-key-file=/etc/tenet/peer/tls.key
            - --peer-trusted-ca-file=/etc/tenet/peer/ca.crt
            # Only members have a certificate of the peers' CA. The reverse DNS name of a new pod can take a while to appear.
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if eq (toString .Values.upkeep) "auto" }}
            - --upkeep=auto
            {{- else }}
            # With DEFAULT_UPKEEP, a member of a new installation takes --upkeep=auto in place of this.
            - --auto-compaction-retention=1h
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "tenet.container" . | nindent 10 }}
          env:
            - {name: NAME, value: {{ quote $name }}}
            - {name: DOMAIN, value: {{ include "tenet.domain" . | quote }}}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- /* YAML reads a bare off as false. */}}
            {{- if not (has (toString .Values.upkeep) (list "auto" "off" "false")) }}
            - {name: DEFAULT_UPKEEP, value: new}
            {{- end }}
            {{- range list "cluster" "upkeep" }}
            - name: FOUNDED_{{ upper . }}
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-founded, key: {{ . }}, optional: true}
            {{- end }}
            - {name: ETCDCTL_ENDPOINTS, value: "{{ $clients }}://127.0.0.1:2379"}
            {{- if eq $settings.login "certificate" }}
            - {name: ETCDCTL_CACERT, value: /etc/tenet/root/ca.crt}
            - {name: ETCDCTL_CERT, value: /etc/tenet/root/tls.crt}
            - {name: ETCDCTL_KEY, value: /etc/tenet/root/tls.key}
            {{- else if $settings.clientTls }}
            - {name: ETCDCTL_CACERT, value: /etc/tenet/server/ca.crt}
            {{- end }}
            {{- with (first (include "tenet.users" . | fromJson).all).password }}
            - {name: ETCDCTL_USER, value: root}
            - name: ETCDCTL_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote .secret }}, key: {{ quote .key }}}
            {{- end }}
            {{- if $archive.enabled }}
            - {name: ETCD_BACKUP_URL, value: {{ $archive.url | default "file:///var/lib/tenet-archive" | include "tenet.literal" }}}
            - {name: ETCD_BACKUP_KEY_FILE, value: /etc/tenet/archive-key/backup.keys}
            - {name: ETCD_BACKUP_RETENTION, value: {{ quote $archive.retention }}}
            {{- end }}
            {{- with include "tenet.extraEnv" . | trim }}
            {{- nindent 12 . }}
            {{- end }}
          {{- with $archive.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # A restore or a large database takes its time. A member without a quorum is alive, and restarting it would not help.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 12
          # A member is ready once its peers have dialled its new address. So the next pod may go at once, without minReadySeconds.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/tenet}
            - {name: tmp, mountPath: /tmp}
            {{- range $directory, $_ := $mounted }}
            - {name: {{ $directory }}, mountPath: /etc/tenet/{{ $directory }}, readOnly: true}
            {{- end }}
            {{- if $settings.snapshotClaim }}
            - {name: snapshot, mountPath: /var/lib/tenet-snapshot, readOnly: true}
            {{- end }}
            {{- if and $archive.enabled $archive.claim }}
            - {name: archive, mountPath: /var/lib/tenet-archive}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        # 288 is the mode 0440.
        {{- range $directory, $secret := $mounted }}
        - name: {{ $directory }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}
        {{- end }}
        {{- with $settings.snapshotClaim }}
        - name: snapshot
          persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: true}
        {{- end }}
        {{- if and $archive.enabled $archive.claim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ quote $archive.claim }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
