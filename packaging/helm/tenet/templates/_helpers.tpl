{{/* The values that earlier charts lack, with their defaults: `helm upgrade --reuse-values` does not read values.yaml. */}}
{{- define "tenet.settings" -}}
{{- $values := merge (dict) .Values -}}
clientTls: {{ dig "tls" "clients" true $values }}
peerTls: {{ dig "tls" "peers" true $values }}
login: {{ dig "auth" "method" "certificate" $values }}
rootSecret: {{ dig "auth" "existingSecret" "" $values | toJson }}
rootSecretKey: {{ dig "auth" "existingSecretKey" "password" $values | toJson }}
takeOver: {{ dig "takeOver" "peerUrl" "" $values | toJson }}
replaces: {{ dig "restore" "replaces" "" $values | toJson }}
snapshotClaim: {{ dig "restore" "snapshot" "claim" "" $values | toJson }}
snapshotFile: {{ dig "restore" "snapshot" "file" "" $values | toJson }}
bumpRevision: {{ dig "restore" "snapshot" "bumpRevision" 0 $values | int64 }}
{{- end }}

{{/* All objects are named after the release, or after the pods that are taken over. A pod's label has this name and a hash, and at most 63 characters. */}}
{{- define "tenet.name" -}}
{{- $chart := .Values.nameOverride | default "tenet" -}}
{{- $name := .Values.fullnameOverride | default (contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart)) -}}
{{- with (.Values.takeOver).peerUrl -}}
{{- $name = (urlParse .).hostname | splitList "." | first | trimSuffix "-0" -}}
{{- end -}}
{{- if or (gt (len $name) 52) (not (regexMatch "^[a-z][a-z0-9-]*$" $name)) -}}
{{- fail (printf "%q cannot name Services and pods. Set fullnameOverride to at most 52 letters, digits and hyphens, beginning with a letter." $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* What follows a pod's name in its DNS name. The members' data has it, so it never changes. */}}
{{- define "tenet.domain" -}}
{{- with (.Values.takeOver).peerUrl -}}
{{ (urlParse .).hostname | splitList "." | rest | join "." }}
{{- else -}}
{{ include "tenet.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end -}}
{{- end }}

{{- define "tenet.peerService" -}}
{{ include "tenet.domain" . | splitList "." | first }}
{{- end }}

{{/* Two clusters in one release differ in their names, and so in their labels. */}}
{{- define "tenet.labels" -}}
app.kubernetes.io/name: {{ coalesce .Values.fullnameOverride .Values.nameOverride "tenet" | quote }}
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

{{/* The users as the plan has them, under the key `all`. Root is the first. */}}
{{- define "tenet.users" -}}
{{- $settings := include "tenet.settings" . | fromYaml -}}
{{- $users := list (dict "name" "root" "permissions" list "password" nil) -}}
{{- range $user, $permissions := .Values.users -}}
  {{- $planned := list -}}
  {{- range $permissions }}{{ $planned = append $planned (dict "prefix" (.prefix | default "") "access" .access) }}{{ end -}}
  {{- if $planned }}{{ $users = append $users (dict "name" $user "permissions" $planned "password" nil) }}{{ end -}}
{{- end -}}
{{- if eq $settings.login "password" -}}
  {{- range $users }}{{ $_ := set . "password" (dict "secret" (printf "%s-password-%s" (include "tenet.name" $) .name) "key" "password") }}{{ end -}}
  {{- with $settings.rootSecret }}{{ $_ := set (first $users) "password" (dict "secret" . "key" $settings.rootSecretKey) }}{{ end -}}
{{- end -}}
{{ dict "all" $users | toJson }}
{{- end }}

{{/* A text as an argument or a variable of a container, where Kubernetes would expand $(NAME). */}}
{{- define "tenet.literal" -}}
{{ . | replace "$" "$$" | toJson }}
{{- end }}

{{/* What the pods of members and of Jobs share. It meets the Pod Security Standard "restricted". */}}
{{- define "tenet.pod" -}}
automountServiceAccountToken: true
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if ne (toString .Values.userId) "auto" }}
  runAsUser: {{ .Values.userId | default 2379 | int64 }}
  fsGroup: {{ .Values.userId | default 2379 | int64 }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- $pullSecrets := .Values.image.pullSecrets | default list }}
{{- range (.Values.global).imagePullSecrets }}
  {{- if kindIs "map" . }}{{ $pullSecrets = append $pullSecrets .name }}{{ else }}{{ $pullSecrets = append $pullSecrets . }}{{ end }}
{{- end }}
{{- with uniq $pullSecrets }}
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

{{/* What their containers share. */}}
{{- define "tenet.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /*
The user's variables. If they or the archive's Secret may name a web proxy, NO_PROXY also gets the API server and the members.
Kubernetes joins the lists, because the user's may come from a Secret. A reference to a variable that is not set stays as it is, and matches no host.
*/}}
{{- define "tenet.extraEnv" -}}
{{- $mayHaveProxy := .Values.archive.credentialsSecret }}
{{- $given := "NO_PROXY" }}
{{- range $variable := .Values.extraEnv }}
{{- $mayHaveProxy = or $mayHaveProxy (has (upper .name) (list "HTTPS_PROXY" "NO_PROXY")) }}
{{- if eq .name "NO_PROXY" }}
{{- /* A server-side apply refuses two variables of one name. */}}
{{- $given = "GIVEN_NO_PROXY" }}
{{- $variable = set (deepCopy .) "name" $given }}
{{- end }}
- {{ toJson $variable }}
{{- end }}
{{- if $mayHaveProxy }}
- {name: NO_PROXY, value: "$(KUBERNETES_SERVICE_HOST),.$(DOMAIN),$({{ $given }}),$(no_proxy)"}
{{- end }}
{{- end }}
