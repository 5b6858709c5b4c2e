{{- $name := include "tenet.name" . }}
# Peers find each other by stable names before they are ready, because readiness needs a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tenet.peerService" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "tenet.memberLabels" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tenet.labels" . | nindent 4 }}
spec:
  selector: {{- include "tenet.memberLabels" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
