{{- /* A StatefulSet. `pods` has its count, storage, resources and placement, and `votes` tells its kind. */}}
{{- define "eos.nodes" }}
{{- $domain := printf "%s-nodes.%s.svc" .Release.Name .Release.Namespace }}
{{- $suffix := ternary "" "-disks" .votes }}
{{- $labels := set (include "eos.labels" . | fromJson) "app.kubernetes.io/name" (print "eos" $suffix) }}
{{- /* An upgrade with --reuse-values may have no such value. */}}
{{- $user := .Values.runAsUser | default 990 | toJson | trimAll "\"" }}
{{- $members := list }}
{{- range until 3 }}
{{- $members = append $members (printf "%s-%d.%s:2552" $.Release.Name . $domain) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}{{ $suffix }}
  labels: {{ toJson $labels }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ int .pods.count }}
  # No voter becomes ready by itself.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name }}
      {{- if not .votes }}
      app.kubernetes.io/name: eos-disks
      {{- end }}
  template:
    metadata:
      labels: {{ merge $labels .Values.podLabels | include "eos.strings" }}
      # Changed settings start a rolling update.
      annotations: {{ merge (dict "checksum/settings" (include "eos.conf" . | sha256sum)) .Values.podAnnotations | include "eos.strings" }}
    spec:
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 60 }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      securityContext:
        runAsNonRoot: true
        {{- if ne $user "platform" }}
        runAsUser: {{ $user }}
        fsGroup: {{ $user }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # The pod's first process then collects orphaned processes.
      shareProcessNamespace: true
      {{- with .pods.nodeSelector }}
      nodeSelector: {{ include "eos.strings" . }}
      {{- end }}
      {{- range $key, $value := pick .pods "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- if not .pods.topologySpreadConstraints }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ .Release.Name }}
      {{- end }}
      containers:
        - name: eos
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          command:
            - sh
            - -c
            - |
              # Only the first pod sets the administrator up.
              [ "${POD##*-}" = 0 ] || unset EOS_ADMIN_USER EOS_ADMIN_PASSWORD EOS_S3_ACCESS_KEY EOS_S3_SECRET_KEY EOS_S3_BUCKETS
              exec /usr/lib/eos/container-entrypoint --name "$POD" --host "$POD.{{ $domain }}" \
                --set "eos.node.geotag=$SITE::$MACHINE" "$@"
            - eos
          args:
            - --config
            - /etc/eos/settings/eos.conf
            - --disk
            - /var/lib/eos/disk
            # Not in the settings file, which pods of an earlier version also read during an upgrade.
            - --set
            - eos.node.replace-lost=on
            {{- if eq (include "eos.tlsOnly" .) "true" }}
            - --set
            - eos.http.metrics-over-tls=off
            {{- end }}
            {{- if not .votes }}
            - --roles
            - fst
            {{- end }}
            {{- range $members }}
            - --member
            - {{ . }}
            {{- end }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - { name: SITE, value: {{ include "eos.site" . | quote }} }
            - { name: EOS_DATA, value: /var/lib/eos/node }
            - { name: EOS_KEYTAB_FILE, value: /etc/eos/key/keytab }
            {{- if not .Values.tlsSecret }}
            - { name: EOS_AUTHORITY_FILE, value: /etc/eos/key/authority }
            {{- end }}
            {{- if not .votes }}
            # A disk-only node has no socket, so the hooks ask the voters.
            - { name: EOS_MGM_URL, value: {{ join "," $members | quote }} }
            - { name: EOS_KEYTAB, value: /var/lib/eos/node/keytab }
            {{- else }}
            - { name: EOS_ADMIN_USER, value: {{ .Values.admin | quote }} }
            {{- if .Values.anonymous }}
            - { name: EOS_ANONYMOUS, value: "on" }
            {{- else if .Values.admin }}
            - { name: EOS_ANONYMOUS, value: "off" }
            {{- end }}
            {{- if eq (toJson .Values.snapshots) "false" }}
            - { name: EOS_SNAPSHOTS, value: "off" }
            {{- end }}
            - { name: EOS_S3_BUCKETS, value: {{ join "," .Values.buckets | quote }} }
          {{- with .Values.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ . | quote }} }
          {{- end }}
          {{- end }}
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, 'exec /usr/lib/eos/container-hook stop "$POD" {{ int64 .Values.drainSeconds }}']
          # A rolling update waits for this probe. A restart would not speed up a repair, so it never gives up.
          startupProbe:
            exec:
              command: [sh, -c, 'exec /usr/lib/eos/container-hook started "$POD"']
            periodSeconds: 5
            timeoutSeconds: 30
            failureThreshold: 1000000
          readinessProbe:
            httpGet: { path: /health, port: {{ ternary 8000 8001 .votes }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson .pods.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/eos }
            - { name: keytab, mountPath: /etc/eos/key, readOnly: true }
            - { name: settings, mountPath: /etc/eos/settings, readOnly: true }
            {{- if ne $user "990" }}
            # In the image, only uid 990 can create the socket.
            - { name: socket, mountPath: /run/eos }
            {{- end }}
            {{- if .Values.tlsSecret }}
            - { name: tls, mountPath: /etc/eos/tls, readOnly: true }
            {{- end }}
      # A service named eos would otherwise set variables that begin with EOS_.
      enableServiceLinks: false
      volumes:
        - name: keytab
          secret: { secretName: {{ .Release.Name }}-keytab }
        - name: settings
          secret: { secretName: {{ .Release.Name }}-settings }
        {{- if ne $user "990" }}
        - name: socket
          emptyDir: {}
        {{- end }}
        {{- with .Values.tlsSecret }}
        - name: tls
          secret: { secretName: {{ . | quote }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .pods.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ toJson .pods.storage.size }}
{{- end }}

{{- $voters := pick .Values "storage" "resources" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
{{- $disks := deepCopy $voters }}
{{- $_ := set $voters "count" 3 }}
{{- $_ := set $voters "affinity" (include "eos.voterAffinity" . | fromJson) }}
{{- include "eos.nodes" (dict "Release" .Release "Values" .Values "pods" $voters "votes" true) }}

{{- range $key, $value := .Values.diskPods }}
{{- $_ := set $disks $key $value }}
{{- end }}
{{- if $disks.count }}
{{- $_ := set $disks "storage" (merge (dict) $disks.storage .Values.storage) }}
---
{{- include "eos.nodes" (dict "Release" .Release "Values" .Values "pods" $disks "votes" false) }}
{{- end }}
