{{- define "eos.labels" -}}
{{- $own := dict "app.kubernetes.io/name" "eos" "app.kubernetes.io/instance" .Release.Name }}
{{- merge $own .Values.commonLabels | include "eos.strings" }}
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
{{- $_ := set $chart "ssl.automatic" true }}
{{- $_ := set $chart "ssl.names" (list $service (printf "%s.cluster.local" $service)) }}
{{- $_ := set $chart "ssl.permitted-names" (list (urlParse .Values.publicUrl).hostname) }}
{{- end }}
{{- include "eos.lines" (dict "prefix" "eos.http." "values" $chart) }}
{{- include "eos.lines" (dict "prefix" "" "values" .Values.settings) }}
{{- end }}
