{{- if not .Values.scaleOut.enabled }}
{{- $name := include "holdall.name" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-scripts
  labels: {{- include "holdall.labels" . | nindent 4 }}
data:
  record.sh: {{ .Files.Get "files/record.sh" | quote }}
{{- if include "holdall.records" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-deployment
  labels: {{- include "holdall.labels" . | nindent 4 }}
rules:
  # A server-side apply can create an object with a right to its name alone.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-deployment]
    verbs: [create, patch]
  # The two owners of that ConfigMap.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [volume-1-{{ $name }}-0]
    verbs: [get]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    resourceNames: [{{ $name }}-deployment]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-deployment
  labels: {{- include "holdall.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-deployment
subjects:
  # An account of the chart's own would lack the pull secrets and cloud roles of the default one.
  - kind: ServiceAccount
    name: {{ .Values.serviceAccountName | default "default" | quote }}
{{- end }}
{{- end }}
