{{- $domain := printf "%s-nodes.%s.svc" .Release.Name .Release.Namespace }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: 3
  # No node is ready before a second one runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: {{ .Release.Name }}
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 990
        fsGroup: 990
        fsGroupChangePolicy: OnRootMismatch
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ .Release.Name }}
      containers:
        - name: eos
          image: {{ .Values.image | quote }}
          command:
            - sh
            - -c
            - |
              # Only the first pod sets the administrator up.
              [ "${POD##*-}" = 0 ] || unset EOS_ADMIN_USER EOS_ADMIN_PASSWORD EOS_S3_ACCESS_KEY EOS_S3_SECRET_KEY EOS_S3_BUCKETS
              exec /usr/lib/eos/container-entrypoint --name "$POD" --host "$POD.{{ $domain }}" "$@"
            - eos
          args:
            - --posix
            - --disk
            - /var/lib/eos/disk
            {{- range until 3 }}
            - --member
            - {{ $.Release.Name }}-{{ . }}.{{ $domain }}:2552
            {{- end }}
            {{- $settings := deepCopy .Values.settings }}
            {{- if .Values.tlsSecret }}
            {{- $_ := set $settings "eos.http.enable-ssl" "on" }}
            {{- $_ := set $settings "eos.http.ssl.certificate.path" "/etc/eos/tls/tls.crt" }}
            {{- $_ := set $settings "eos.http.ssl.certificate.key-path" "/etc/eos/tls/tls.key" }}
            {{- end }}
            {{- range $key, $value := $settings }}
            - --set
            - {{ printf "%s=%s" $key (kindIs "slice" $value | ternary (toJson $value) (toString $value)) | quote }}
            {{- end }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: EOS_DATA, value: /var/lib/eos/node }
            - { name: EOS_KEYTAB_FILE, value: /etc/eos/key/keytab }
            - { name: EOS_ADMIN_USER, value: {{ .Values.admin | quote }} }
            - { name: EOS_S3_BUCKETS, value: {{ join "," .Values.buckets | quote }} }
          {{- with .Values.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ . | quote }} }
          {{- end }}
          readinessProbe:
            httpGet: { path: /minio/health/ready, port: 8003 }
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/eos }
            - { name: keytab, mountPath: /etc/eos/key, readOnly: true }
            {{- if .Values.tlsSecret }}
            - { name: tls, mountPath: /etc/eos/tls, readOnly: true }
            {{- end }}
      # A service named eos would otherwise set variables that begin with EOS_.
      enableServiceLinks: false
      volumes:
        - name: keytab
          secret: { secretName: {{ .Release.Name }}-keytab }
        {{- with .Values.tlsSecret }}
        - name: tls
          secret: { secretName: {{ . | quote }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
