{{- /* Each Secret is made once. An upgrade reads it back, and makes only those that are missing. */}}
{{- $name := include "tenet.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $days := 3650 }}
{{- $secrets := dict }}

{{- if .Values.tls.generate }}
  {{- /* Peers have a CA of their own, so no client's certificate opens the peer port. */}}
  {{- $authorities := dict }}
  {{- range list "ca" "peer-ca" }}
    {{- $data := (lookup "v1" "Secret" $namespace (printf "%s-%s" $name .)).data }}
    {{- if not $data }}
      {{- $made := genCA (printf "%s-%s" $name .) $days }}
      {{- $data = dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) }}
    {{- end }}
    {{- $_ := set $authorities . (buildCustomCert (get $data "tls.crt") (get $data "tls.key")) }}
    {{- $_ := set $secrets . (dict "data" $data "keep" true) }}
  {{- end }}

  {{- $pods := printf "*.%s" (include "tenet.domain" .) }}
  {{- $service := printf "%s.%s.svc" $name $namespace }}
  {{- $names := list $pods (printf "%s.%s" $pods .Values.clusterDomain) $name (printf "%s.%s" $name $namespace) $service (printf "%s.%s" $service .Values.clusterDomain) "localhost" }}
  {{- $wanted := dict "peer" (dict "ca" "peer-ca" "cn" "tenet:peer" "names" (list $pods) "addresses" list) }}
  {{- $_ := set $wanted "server" (dict "ca" "ca" "cn" "tenet:server" "names" (concat $names .Values.tls.extraNames) "addresses" (list "127.0.0.1")) }}
  {{- range $user, $permissions := merge (dict "root" true) .Values.users }}
    {{- if $permissions }}
      {{- $_ := set $wanted (printf "user-%s" $user) (dict "ca" "ca" "cn" $user "names" list "addresses" list) }}
    {{- end }}
  {{- end }}
  {{- range $suffix, $subject := $wanted }}
    {{- $ca := get $authorities $subject.ca }}
    {{- $stamp := list $subject $ca.Cert | toJson | sha256sum | trunc 16 }}
    {{- $old := lookup "v1" "Secret" $namespace (printf "%s-%s" $name $suffix) }}
    {{- $data := $old.data }}
    {{- if ne (dig "metadata" "annotations" "tenet/subject" "" $old) $stamp }}
      {{- $made := genSignedCert $subject.cn $subject.addresses $subject.names $days $ca }}
      {{- $data = dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) "ca.crt" (b64enc $ca.Cert) }}
    {{- end }}
    {{- $_ := set $secrets $suffix (dict "data" $data "stamp" $stamp) }}
  {{- end }}
{{- end }}

{{- if and .Values.archive.enabled (not .Values.archive.keySecret) }}
  {{- $data := (lookup "v1" "Secret" $namespace (include "tenet.archiveKeySecret" .)).data }}
  {{- if and (not $data) .Values.restore.enabled }}
    {{- fail "A restore needs the key of the archive. Put it into a Secret as `backup.keys`, and name that in archive.keySecret." }}
  {{- end }}
  {{- if not .Values.tls.generate }}
    {{- fail "With tls.generate=false the chart makes no Secret. Put a key (openssl rand -base64 32) into one as `backup.keys`, and name that in archive.keySecret." }}
  {{- end }}
  {{- $_ := set $secrets "archive-key" (dict "data" ($data | default (dict "backup.keys" (randBytes 32 | b64enc))) "keep" true) }}
{{- end }}

{{- range $suffix, $secret := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $suffix }}
  namespace: {{ quote $namespace }}
  labels: {{- include "tenet.labels" $ | nindent 4 }}
  annotations:
    {{- if $secret.keep }}
    # The volumes and the archive outlive the release, and are of no use without this.
    helm.sh/resource-policy: keep
    {{- else }}
    # A hash of the names and the CA. The certificate is made again when they change.
    tenet/subject: {{ quote $secret.stamp }}
    {{- end }}
type: {{ hasKey $secret.data "tls.crt" | ternary "kubernetes.io/tls" "Opaque" }}
data: {{ toJson $secret.data }}
{{- end }}
