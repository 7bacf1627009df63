{{- $name := printf "%s-keytab" .Release.Name }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- $keytab := printf "akka.remote.embedded.client-key = %q\n" (randAlphaNum 64) }}
{{- $keytab = printf "%seos.resp.password = %q\neos.resp.require-password-for-localhost = on\n" $keytab (randAlphaNum 64) }}
# The nodes copy these keys at their first start. Like the volumes, they outlive the release.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{ include "eos.labels" . }}
  annotations:
    helm.sh/resource-policy: keep
    eos/separate-voters: {{ include "eos.separateVoters" . | quote }}
    eos/encrypt-contents: {{ include "eos.encryptContents" . | quote }}
data:
  keytab: {{ $kept.keytab | default (b64enc $keytab) }}
  authority: {{ $kept.authority | default (genPrivateKey "ecdsa" | printf "Usage: serverAuth\n%s" | b64enc) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-settings
  labels: {{ include "eos.labels" . }}
data:
  eos.conf: {{ include "eos.conf" . | b64enc }}
