{{- $name := printf "%s-keytab" .Release.Name }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name }}
# The nodes copy it at their first start. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/resource-policy: keep
data:
  keytab: {{ if $existing }}{{ $existing.data.keytab }}{{ else }}{{ printf "akka.remote.embedded.client-key = %q\n" (randAlphaNum 64) | b64enc }}{{ end }}
