{{- if .Values.monitoring.enabled }}
{{- $name := include "holdall.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdall.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "holdall.selector" . | nindent 6 }}
      app.kubernetes.io/component: admin
  endpoints:
    - port: admin
      {{- if contains "HTTPS" (include "holdall.probe" (list . "live")) }}
      scheme: https
      # The certificate does not have the address of the pod.
      tlsConfig:
        insecureSkipVerify: true
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdall.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels:
    {{- include "holdall.labels" . | nindent 4 }}
    # The Grafana of kube-prometheus-stack looks for this label.
    grafana_dashboard: "1"
data:
  holdall.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
