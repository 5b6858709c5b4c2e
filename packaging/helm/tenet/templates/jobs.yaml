{{- $name := include "tenet.name" . }}
{{- $resize := printf "%s\ntrap 'exit 1' TERM\n" (.Files.Get "scripts/resize.sh") }}
# Members leave the cluster before their pods go. Otherwise they would count as failed members.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    # Argo CD would run this before the first sync too, when there is no cluster to answer.
    argocd.argoproj.io/hook: Skip
spec:
  {{- include "tenet.job" (dict "chart" . "component" "job" "seconds" 240 "script" (printf "%sagain shrink" $resize)) | nindent 2 }}
---
{{- $script := printf "%s%s" $resize (.Files.Get "scripts/users.sh") }}
{{- range $user, $permissions := .Values.users }}
  {{- if eq $user "root" }}{{ fail "The chart makes the user root itself. Take it out of `users`." }}{{ end }}
  {{- if $permissions }}
    {{- $script = printf "%sadd_user %s helm:%s:%s" $script $user $user (toJson $permissions | sha256sum | trunc 8) }}
    {{- range $permissions }}
      {{- $script = printf "%s %s '%s'" $script .access (replace "'" "'\\''" .prefix) }}
    {{- end }}
    {{- $script = printf "%s\n" $script }}
  {{- end }}
{{- end }}
{{- $script = printf "%sdelete_others\nagain shrink\nfor ((number = 0; number < REPLICAS; number++)); do again grow $number; done" $script }}
{{- $spec := include "tenet.job" (dict "chart" . "component" (.Release.IsInstall | ternary "founding" "job") "seconds" 86400 "script" $script) }}
# This is no hook: `helm upgrade --wait` runs hooks after the pods are ready, and a new pod is ready only after this has added it.
# A Job cannot be changed, so each has a name of its own.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-setup-{{ .Release.Revision }}-{{ sha256sum $spec | trunc 6 }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  {{- $spec | nindent 2 }}
