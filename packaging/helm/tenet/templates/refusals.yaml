{{- /* Values that cannot work together. This renders nothing. */}}
{{- $settings := include "tenet.settings" . | fromYaml }}
{{- $archive := .Values.archive }}
{{- $restore := .Values.restore }}

{{- if and $archive.enabled (eq (empty $archive.url) (empty $archive.claim)) }}
  {{- fail "Say where the continuous backup goes: set either archive.url=s3://BUCKET/PREFIX (in Azure: azblob://CONTAINER/PREFIX?account=NAME) or archive.claim=CLAIM. archive.enabled=false runs without one." }}
{{- end }}
{{- range .Values.extraArgs }}
  {{- if regexMatch "^--?backup-(url|key-file|retention)" . }}{{ fail (printf "Set %s under `archive`, not in extraArgs." .) }}{{ end }}
{{- end }}

{{- if or $settings.snapshotClaim $settings.snapshotFile }}
  {{- if not (and $restore.enabled $settings.snapshotClaim $settings.snapshotFile) }}
    {{- fail "A restore from a snapshot needs all of restore.enabled=true, restore.snapshot.claim and restore.snapshot.file." }}
  {{- end }}
  {{- if $restore.time }}{{ fail "A snapshot has one state. Leave restore.time out." }}{{ end }}
  {{- if and $archive.enabled (eq $archive.claim $settings.snapshotClaim) }}{{ fail "The snapshot and the archive each need a claim of their own." }}{{ end }}
{{- else if and $restore.enabled (not $archive.enabled) }}
  {{- fail "restore.enabled needs the archive or a snapshot: set archive.enabled=true, or restore.snapshot." }}
{{- end }}

{{- range $user, $permissions := .Values.users }}
  {{- if eq $user "root" }}{{ fail "The chart makes the user root itself. Take it out of `users`." }}{{ end }}
  {{- if and $permissions (eq $settings.login "none") }}{{ fail "With auth.method=none, permissions would guard nothing. Take `users` out, or choose another method." }}{{ end }}
  {{- range $permissions }}
    {{- /* An unset variable gives an empty prefix. */}}
    {{- if eq (empty .prefix) (empty .allKeys) }}
      {{- fail (printf "Each permission of the user %s needs either a prefix that is not empty, or allKeys: true in its place." $user) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and (eq $settings.login "certificate") (not $settings.clientTls) }}
  {{- fail "Without TLS, clients have no certificates. Set auth.method to password or none." }}
{{- end }}
{{- if and $settings.rootSecret (ne $settings.login "password") }}
  {{- fail "auth.existingSecret needs auth.method=password." }}
{{- end }}
{{- if and (or $settings.takeOver $settings.snapshotFile) (eq $settings.login "password") (not $settings.rootSecret) }}
  {{- fail "A new password for root would lock out the clients of this data. Name the Secret with the present one in auth.existingSecret." }}
{{- end }}

{{- with $settings.takeOver }}
  {{- if not (regexMatch (printf `^https?://[a-z0-9-]+-0\.[a-z0-9-]+\.%s\.svc(\.%s)?:2380$` $.Release.Namespace (regexQuoteMeta $.Values.clusterDomain)) .) }}
    {{- fail (printf "takeOver.peerUrl must be that of the first pod in this namespace, such as http://db-etcd-0.db-etcd-headless.%s.svc.%s:2380. Members with other URLs move by a snapshot." $.Release.Namespace $.Values.clusterDomain) }}
  {{- end }}
  {{- if ne (hasPrefix "https:" .) $settings.peerTls }}
    {{- fail (printf "The members keep their peer URLs, so %s needs tls.peers=%t." . (not $settings.peerTls)) }}
  {{- end }}
{{- end }}
