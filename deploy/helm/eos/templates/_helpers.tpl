{{- define "eos.labels" -}}
{{- $own := dict "app.kubernetes.io/name" "eos" "app.kubernetes.io/instance" .Release.Name }}
{{- merge $own .Values.commonLabels | include "eos.strings" }}
{{- end }}

{{/* "true" or "false". Existing volumes may tie two voters to one machine, so an upgrade keeps the recorded choice. */}}
{{- define "eos.separateVoters" -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace (printf "%s-keytab" .Release.Name) }}
{{- if kindIs "bool" .Values.separateVoters }}
{{- .Values.separateVoters }}
{{- else if $secret }}
{{- dig "metadata" "annotations" "eos/separate-voters" "false" $secret }}
{{- else }}
{{- .Release.IsInstall }}
{{- end }}
{{- end }}

{{/* "true" or "false". An instance from a chart up to 0.8.0 allows plain traffic, so its nodes must go on refusing it
for file contents. An upgrade keeps the recorded choice. */}}
{{- define "eos.encryptContents" -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace (printf "%s-keytab" .Release.Name) }}
{{- if $secret }}
{{- dig "metadata" "annotations" "eos/encrypt-contents" "true" $secret }}
{{- else }}
{{- .Release.IsUpgrade }}
{{- end }}
{{- end }}

{{/* "true" if the Service has only the ports with TLS. An upgrade neither publishes the other ports, nor withdraws
them if they are published. The values of a chart up to 0.8.0 may still have service.tlsOnly. */}}
{{- define "eos.tlsOnly" -}}
{{- $isPublished := ne .Values.service.type "ClusterIP" }}
{{- $spec := (lookup "v1" "Service" .Release.Namespace .Release.Name).spec }}
{{- if and $isPublished $spec }}
{{- $names := list }}
{{- range $spec.ports }}
{{- $names = append $names .name }}
{{- end }}
{{- or (eq $spec.type "ClusterIP") (not (has "http" $names)) (dig "tlsOnly" false .Values.service) }}
{{- else }}
{{- dig "tlsOnly" $isPublished .Values.service }}
{{- end }}
{{- end }}

{{/* The voters' affinity as JSON: the user's rules, and the one that keeps them apart. */}}
{{- define "eos.voterAffinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- if eq (include "eos.separateVoters" .) "true" }}
{{- $voters := dict "app.kubernetes.io/name" "eos" "app.kubernetes.io/instance" .Release.Name }}
{{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $voters) }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $_ := set $anti $required (append (get $anti $required | default list) $rule) }}
{{- $_ := set $affinity "podAntiAffinity" $anti }}
{{- end }}
{{- toJson $affinity }}
{{- end }}

{{/* The start of each pod's geotag, which its machine follows. A shared start keeps the pods at one site. */}}
{{- define "eos.site" -}}
{{- $key := "eos.node.geotag = " }}
{{- include "eos.conf" . | regexFind (printf "(?m)^%s.*" $key) | trimPrefix $key | trimAll "\"" | default "k8s" }}
{{- end }}

{{/* A map as JSON. Labels and annotations must be strings, also if they look like numbers. */}}
{{- define "eos.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}
{{- $_ := set $strings $key (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{/* One line of HOCON for each value in a nested map. JSON prints large numbers without an exponent. */}}
{{- define "eos.lines" -}}
{{- range $key, $value := .values }}
{{- if kindIs "map" $value }}
{{- include "eos.lines" (dict "prefix" (printf "%s%s." $.prefix $key) "values" $value) }}
{{- else }}
{{- printf "%s%s = %s\n" $.prefix $key (toRawJson $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The nodes' configuration file. The user's settings come last, and so take precedence. */}}
{{- define "eos.conf" -}}
{{- if not (urlParse .Values.publicUrl).hostname }}
{{- fail (printf "publicUrl must be a URL such as https://eos.example.org:8443, but is %q" .Values.publicUrl) }}
{{- end }}
{{- $chart := dict "public-url" .Values.publicUrl "relay-contents" true }}
{{- if .Values.tlsSecret }}
{{- $_ := set $chart "enable-ssl" true }}
{{- $_ := set $chart "ssl.certificate.path" "/etc/eos/tls/tls.crt" }}
{{- $_ := set $chart "ssl.certificate.key-path" "/etc/eos/tls/tls.key" }}
{{- else }}
{{- $service := printf "%s.%s.svc" .Release.Name .Release.Namespace }}
{{- if eq (include "eos.encryptContents" .) "true" }}
{{- $_ := set $chart "ssl.automatic" true }}
{{- end }}
{{- $_ := set $chart "ssl.names" (list $service (printf "%s.cluster.local" $service)) }}
{{- $_ := set $chart "ssl.permitted-names" (list (urlParse .Values.publicUrl).hostname) }}
{{- end }}
{{- /* An upgraded instance takes its number of replicas from here until its upgrade is finished. */}}
{{- print "eos.gateway.replicas = 2\n" }}
{{- include "eos.lines" (dict "prefix" "eos.http." "values" $chart) }}
{{- include "eos.lines" (dict "prefix" "" "values" .Values.settings) }}
{{- end }}
