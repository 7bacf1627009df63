# Gives each node its host name. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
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
spec:
  selector:
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    - { name: root, port: 1094 }
    - { name: http, port: 8000 }
    - { name: webdav, port: 8002 }
    - { name: s3, port: 8003 }
    {{- if .Values.tlsSecret }}
    - { name: https, port: 8443 }
    - { name: webdav-tls, port: 8444 }
    - { name: s3-tls, port: 8445 }
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name }}
