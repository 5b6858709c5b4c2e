{{- $name := include "tenet.name" . }}
{{- $settings := include "tenet.settings" . | fromYaml }}
{{- $users := (include "tenet.users" . | fromJson).all }}
{{- $plan := dict "size" .Values.replicas "takesOver" (not (empty $settings.takeOver)) "users" nil "restore" nil }}
{{- if ne $settings.login "none" }}{{ $_ := set $plan "users" $users }}{{ end }}
{{- if .Values.restore.enabled }}
  {{- $snapshot := empty $settings.snapshotFile | ternary "" (printf "/var/lib/tenet-snapshot/%s" $settings.snapshotFile) }}
  {{- $_ := set $plan "restore" (dict "time" (.Values.restore.time | default "") "snapshot" $snapshot "bumpRevision" $settings.bumpRevision "replaces" $settings.replaces) }}
{{- end }}
# What the cluster should be. The members read it, and found, join, restore or leave by themselves.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-plan
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
data:
  version: "1"
  plan: |
    {{- toPrettyJson $plan | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-plan], verbs: [get]}
  # The members note there that the cluster was founded. The StatefulSet owns that note, and OpenShift lets only those set an owner who may delete.
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-founded], verbs: [get, create, patch, delete]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
  {{- range $users }}
  {{- with .password }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote .secret }}], verbs: [get]}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
