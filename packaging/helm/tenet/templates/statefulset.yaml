{{- $name := include "tenet.name" . }}
{{- $archive := .Values.archive }}
{{- if and $archive.enabled (eq (empty $archive.url) (empty $archive.claim)) }}
{{- fail "Say where the continuous backup goes: set either archive.url=s3://BUCKET/PREFIX or archive.claim=CLAIM. archive.enabled=false runs without one." }}
{{- end }}
{{- if and .Values.restore.enabled (not $archive.enabled) }}
{{- fail "restore.enabled needs the archive: set archive.enabled=true." }}
{{- end }}
{{- if and .Values.restore.enabled .Release.IsUpgrade }}
{{- fail "restore.enabled is only for `helm install`. Leave it out of an upgrade." }}
{{- end }}
{{- range $number := until (.Values.restore.enabled | ternary 7 0) }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $number) }}
{{- fail (printf "A restore needs empty volumes, and the claim data-%s-%d exists. Delete the old cluster's claims first." $name $number) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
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
  serviceName: {{ $name }}-peers
  replicas: {{ .Values.replicas }}
  # All at once: none of them is ready before a quorum runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "tenet.memberLabels" . | nindent 6 }}
  # Nothing here depends on the number of members or on the users, so changing them restarts no member.
  template:
    metadata:
      labels: {{- include "tenet.memberLabels" . | nindent 8 }}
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
          command: [bash, -c, {{ printf "%s\n%s" (.Files.Get "scripts/cluster.sh") (.Files.Get "scripts/start.sh") | include "tenet.literal" }}, start]
          args:
            - --cluster-name={{ .Release.Namespace }}/{{ $name }}
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --client-cert-auth
            - --cert-file=/etc/tenet/server/tls.crt
            - --key-file=/etc/tenet/server/tls.key
            - --trusted-ca-file=/etc/tenet/server/ca.crt
            - --peer-client-cert-auth
            - --peer-cert-file=/etc/tenet/peer/tls.crt
            - --peer-key-file=/etc/tenet/peer/tls.key
            - --peer-trusted-ca-file=/etc/tenet/peer/ca.crt
            # Only members have a certificate of the peers' CA. The reverse DNS name of a new pod can take a while to appear.
            - --peer-skip-client-san-verification
            - --auto-compaction-retention=1h
            {{- range .Values.extraArgs }}
            {{- if regexMatch "^--?backup-(url|key-file|retention)" . }}{{ fail (printf "Set %s under `archive`, not in extraArgs." .) }}{{ end }}
            - {{ quote . }}
            {{- end }}
          {{- include "tenet.container" . | nindent 10 }}
            - {name: FOUNDING, value: {{ $name }}-founding.{{ .Release.Namespace }}.svc}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- if $archive.enabled }}
            - {name: ETCD_BACKUP_URL, value: {{ $archive.url | default "file:///var/lib/tenet-archive" | include "tenet.literal" }}}
            - {name: ETCD_BACKUP_KEY_FILE, value: /etc/tenet/archive-key/backup.keys}
            - {name: ETCD_BACKUP_RETENTION, value: {{ quote $archive.retention }}}
            {{- end }}
            {{- if .Values.restore.enabled }}
            - {name: RESTORE, value: "yes"}
            - {name: RESTORE_TIME, value: {{ include "tenet.literal" .Values.restore.time }}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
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
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/tenet}
            - {name: tmp, mountPath: /tmp}
            - {name: server, mountPath: /etc/tenet/server, readOnly: true}
            - {name: peer, mountPath: /etc/tenet/peer, readOnly: true}
            - {name: root, mountPath: /etc/tenet/root, readOnly: true}
            {{- if $archive.enabled }}
            - {name: archive-key, mountPath: /etc/tenet/archive-key, readOnly: true}
            {{- end }}
            {{- if and $archive.enabled $archive.claim }}
            - {name: archive, mountPath: /var/lib/tenet-archive}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        # 288 is the mode 0440.
        - name: server
          secret: {secretName: {{ $name }}-server, defaultMode: 288}
        - name: peer
          secret: {secretName: {{ $name }}-peer, defaultMode: 288}
        - name: root
          secret: {secretName: {{ $name }}-user-root, defaultMode: 288}
        {{- if $archive.enabled }}
        - name: archive-key
          secret: {secretName: {{ include "tenet.archiveKeySecret" . | quote }}, defaultMode: 288}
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
