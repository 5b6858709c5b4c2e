{{- $name := include "tenet.name" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "tenet.memberLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}]
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {{- include "tenet.memberLabels" . | nindent 14 }}
    # Metrics need no login. With --metrics-names they name the users.
    - ports: [{port: 2381}]
      from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.monitoring.namespace }}}
{{- if .Values.monitoring.podMonitor }}
---
# Its job label is NAMESPACE/NAME, which keeps the alerts of several clusters apart.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ include "tenet.labels" . | fromYaml | merge (dict) .Values.monitoring.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "tenet.memberLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
{{- end }}
