# Gives each node its host name. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "eos.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    - { name: remoting, port: 2552 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "eos.labels" . }}
  annotations: {{ include "eos.strings" .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector:
    app.kubernetes.io/name: eos
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    {{- if ne (include "eos.tlsOnly" .) "true" }}
    - { name: root, port: 1094 }
    - { name: http, port: 8000 }
    - { name: webdav, port: 8002 }
    - { name: s3, port: 8003 }
    {{- end }}
    - { name: https, port: 8443 }
    - { name: webdav-tls, port: 8444 }
    - { name: s3-tls, port: 8445 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "eos.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name }}
