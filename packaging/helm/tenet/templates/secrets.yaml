{{- /* No Secret is rendered. A Job is told which are wanted, and makes those that are missing. */}}
{{- $name := include "tenet.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $settings := include "tenet.settings" . | fromYaml }}
{{- $users := (include "tenet.users" . | fromJson).all }}

{{- $authorities := list }}
{{- if and .Values.tls.generate $settings.clientTls }}
  {{- $pods := printf "*.%s.%s.svc" (include "tenet.peerService" .) $namespace }}
  {{- $service := printf "%s.%s.svc" $name $namespace }}
  {{- $hosts := list $pods (printf "%s.%s" $pods .Values.clusterDomain) $name (printf "%s.%s" $name $namespace) $service (printf "%s.%s" $service .Values.clusterDomain) "localhost" "127.0.0.1" }}
  {{- $certificates := list (dict "secret" (printf "%s-server" $name) "commonName" "tenet:server" "hosts" (concat $hosts .Values.tls.extraNames)) }}
  {{- range eq $settings.login "certificate" | ternary $users list }}
    {{- $certificates = append $certificates (dict "secret" (printf "%s-user-%s" $name .name) "commonName" .name "hosts" list) }}
  {{- end }}
  {{- $authorities = append $authorities (dict "secret" (printf "%s-ca" $name) "certificates" $certificates) }}
{{- end }}
{{- /* Peers have a CA of their own, so no client's certificate opens the peer port. */}}
{{- if and .Values.tls.generate $settings.peerTls }}
  {{- $certificate := dict "secret" (printf "%s-peer" $name) "commonName" "tenet:peer" "hosts" (list (printf "*.%s" (include "tenet.domain" .))) }}
  {{- $authorities = append $authorities (dict "secret" (printf "%s-peer-ca" $name) "certificates" (list $certificate)) }}
{{- end }}

{{- $passwords := list }}
{{- range empty $settings.rootSecret | ternary $users (rest $users) }}
  {{- with .password }}{{ $passwords = append $passwords .secret }}{{ end }}
{{- end }}
{{- $tokenKey := eq $settings.login "password" | ternary (printf "%s-token-key" $name) "" }}
{{- $archiveKey := "" }}
{{- if and .Values.archive.enabled (not .Values.archive.keySecret) }}{{ $archiveKey = include "tenet.archiveKeySecret" . }}{{ end }}

{{- $source := "" }}
{{- if $settings.snapshotFile }}{{ $source = "snapshot" }}{{ else if .Values.restore.enabled }}{{ $source = "archive" }}{{ else if $settings.takeOver }}{{ $source = "volumes" }}{{ end }}
{{- $labels := include "tenet.labels" . | fromYaml }}
{{- $wanted := dict "statefulSet" $name "source" $source "labels" $labels "authorities" $authorities "passwords" $passwords "tokenKey" $tokenKey "archiveKey" $archiveKey }}

{{- $secrets := concat $passwords (list $tokenKey $archiveKey) | compact }}
{{- range $authorities }}
  {{- $secrets = append $secrets .secret }}
  {{- range .certificates }}{{ $secrets = append $secrets .secret }}{{ end }}
{{- end }}

{{- /* Helm and Argo CD run hooks before they delete what an earlier chart has rendered. For `kubectl apply`, these are ordinary objects. */}}
{{- define "tenet.hook" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "tenet.labels" . | nindent 2 }}
  app.kubernetes.io/component: secrets
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- define "tenet.secretsJob" -}}
# The program itself tries again where that can help.
backoffLimit: 0
activeDeadlineSeconds: 900
ttlSecondsAfterFinished: 600
template:
  metadata:
    labels:
      {{- include "tenet.labels" .chart | nindent 6 }}
      app.kubernetes.io/component: secrets
  spec:
    {{- include "tenet.pod" .chart | nindent 4 }}
    serviceAccountName: {{ .wanted.statefulSet }}-secrets
    restartPolicy: Never
    containers:
      - name: secrets
        command: [tenet, kubernetes, secrets, {{ toJson .wanted | include "tenet.literal" }}]
        {{- include "tenet.container" .chart | nindent 8 }}
        resources:
          requests: {cpu: 50m, memory: 128Mi}
          limits: {memory: 128Mi}
{{- end }}

{{- if or $secrets $source }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-secrets
  {{- include "tenet.hook" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-secrets
  {{- include "tenet.hook" . | nindent 2 }}
rules:
  {{- with $secrets }}
  # Kubernetes cannot limit a creation to some names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson . }}, verbs: [get, patch]}
  {{- end }}
  {{- with $archiveKey }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ . }}], verbs: [get, create, patch]}
  {{- end }}
  - {apiGroups: [""], resources: [pods], resourceNames: [{{ range until 7 }}{{ $name }}-{{ . }}, {{ end }}], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [{{ range until 7 }}data-{{ $name }}-{{ . }}, {{ end }}], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-secrets
  {{- include "tenet.hook" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-secrets, namespace: {{ quote $namespace }}}
---
{{- $spec := include "tenet.secretsJob" (dict "chart" . "wanted" $wanted) }}
# A Job cannot be changed, so each has a name of its own.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 46 $name }}-secrets-{{ sha256sum $spec | trunc 8 }}
  {{- include "tenet.hook" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- $spec | nindent 2 }}
{{- end }}
