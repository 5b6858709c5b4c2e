{{/* All objects are named after the release. A pod's label has its name and a hash, and at most 63 characters. */}}
{{- define "tenet.name" -}}
{{- $name := contains "tenet" .Release.Name | ternary .Release.Name (printf "%s-tenet" .Release.Name) -}}
{{- if or (gt (len $name) 40) (not (regexMatch "^[a-z][a-z0-9-]*$" $name)) -}}
{{- fail (printf "%q cannot name Services and pods. Choose a release name of at most 34 letters, digits and hyphens that begins with a letter." $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "tenet.domain" -}}
{{ include "tenet.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "tenet.labels" -}}
app.kubernetes.io/name: tenet
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The pods of Jobs must be neither behind the Services nor in the disruption budget. */}}
{{- define "tenet.memberLabels" -}}
{{ include "tenet.labels" . }}
app.kubernetes.io/component: member
{{- end }}

{{- define "tenet.archiveKeySecret" -}}
{{ .Values.archive.keySecret | default (printf "%s-archive-key" (include "tenet.name" .)) }}
{{- end }}

{{/* A text as an argument or a variable of a container, where Kubernetes would expand $(NAME). */}}
{{- define "tenet.literal" -}}
{{ . | replace "$" "$$" | toJson }}
{{- end }}

{{/* What the pods of members and of Jobs share. It meets the Pod Security Standard "restricted". */}}
{{- define "tenet.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 2379
  fsGroup: 2379
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* What their containers share. It ends within the list of variables. */}}
{{- define "tenet.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: NAME, value: {{ include "tenet.name" . | quote }}}
  - {name: DOMAIN, value: {{ include "tenet.domain" . | quote }}}
  - {name: ETCDCTL_ENDPOINTS, value: "https://127.0.0.1:2379"}
  - {name: ETCDCTL_CACERT, value: /etc/tenet/root/ca.crt}
  - {name: ETCDCTL_CERT, value: /etc/tenet/root/tls.crt}
  - {name: ETCDCTL_KEY, value: /etc/tenet/root/tls.key}
{{- end }}

{{/* The spec of a Job that runs a script as the user root of the cluster. Takes: chart, component, script, seconds. */}}
{{- define "tenet.job" -}}
activeDeadlineSeconds: {{ .seconds }}
template:
  metadata:
    labels:
      {{- include "tenet.labels" .chart | nindent 6 }}
      app.kubernetes.io/component: {{ .component }}
  spec:
    {{- include "tenet.pod" .chart | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: job
        command: [bash, -c, {{ printf "%s\n%s" (.chart.Files.Get "scripts/cluster.sh") .script | include "tenet.literal" }}]
        {{- include "tenet.container" .chart | nindent 8 }}
          - {name: REPLICAS, value: {{ .chart.Values.replicas | quote }}}
        resources:
          requests: {cpu: 50m, memory: 128Mi}
          limits: {memory: 128Mi}
        volumeMounts:
          - {name: root, mountPath: /etc/tenet/root, readOnly: true}
          - {name: tmp, mountPath: /tmp}
    volumes:
      - name: root
        secret: {secretName: {{ include "tenet.name" .chart }}-user-root, defaultMode: 288}
      - name: tmp
        emptyDir: {}
{{- end }}
