{{- $name := include "holdall.name" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
data:
  holdall.toml: {{ .Values.config | quote }}
{{- if not .Values.existingSecret }}
{{- $existing := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
  annotations:
    # The volume claims stay after `helm uninstall`, and so do their credentials.
    helm.sh/resource-policy: keep
{{- /* These variables would override credentials in `config`. Clients of an existing Secret must keep working. */}}
{{- if or $existing (not (include "holdall.setting" (list . "credentials" "access_key"))) }}
data:
  HOLDALL_ACCESS_KEY: {{ $existing.HOLDALL_ACCESS_KEY | default (randAlphaNum 20 | b64enc) }}
  HOLDALL_SECRET_KEY: {{ $existing.HOLDALL_SECRET_KEY | default (randAlphaNum 40 | b64enc) }}
{{- end }}
{{- end }}
