{{- $name := include "holdall.name" . }}
{{- $console := include "holdall.consolePort" . }}
{{- $admin := include "holdall.adminPort" . }}
{{- $webdav := .Values.service.webdav }}
{{- if and $webdav (not (include "holdall.webdavPort" .)) }}
{{- fail "service.webdav needs the listener: set webdav.address in config, for example to :9003" }}
{{- end }}
{{- $publishesConsole := and $console (ne (toString .Values.service.console) "false") }}
{{- if and .Values.ingress.enabled .Values.ingress.consoleHosts (not $publishesConsole) }}
{{- fail "ingress.consoleHosts needs the console: remove it, or see service.console and console.address in config" }}
{{- end }}
{{- if and .Values.monitoring.enabled (not $admin) }}
{{- fail "monitoring needs the admin listener: remove listen.admin_address from config" }}
{{- end }}
{{- if include "holdall.usesAcme" . }}
{{- if .Values.ingress.enabled }}
{{- fail "config: behind an Ingress, listen.public_url needs listen.trusted_proxies and no acme.directory, or the server would expect TLS" }}
{{- else if not $admin }}
{{- fail "config: with a certificate by ACME, the probes need the admin listener; remove listen.admin_address" }}
{{- end }}
{{- end }}
{{- $site := regexReplaceAll "^.*//|:[0-9]+$" (include "holdall.publicUrl" .) "" }}
{{- $hosts := .Values.ingress.hosts }}
{{- $consoleHosts := .Values.ingress.consoleHosts }}
{{- if $site }}
{{- $hosts = append $hosts $site | uniq }}
{{- $consoleHosts = without ($consoleHosts | default list) $site }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "holdall.servingPods" . | nindent 4 }}
  # A single server that cannot write may still answer reads.
  publishNotReadyAddresses: {{ not .Values.scaleOut.enabled }}
  ports:
    - name: s3
      port: {{ .Values.service.port }}
      targetPort: s3
    {{- if $publishesConsole }}
    - name: console
      port: 9002
      targetPort: console
    {{- end }}
    {{- if $webdav }}
    - name: webdav
      port: 9003
      targetPort: webdav
    {{- end }}
---
# Never give this Service an address outside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-admin
  labels:
    {{- include "holdall.labels" . | nindent 4 }}
    app.kubernetes.io/component: admin
spec:
  clusterIP: None
  selector: {{- include "holdall.servingPods" . | nindent 4 }}
  # Metrics must be readable while a server is not ready.
  publishNotReadyAddresses: true
  {{- if $admin }}
  ports:
    - name: admin
      port: {{ $admin }}
      targetPort: admin
  {{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "holdall.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: s3
        {{- if $console }}
        - port: console
        {{- end }}
        {{- if $webdav }}
        - port: webdav
        {{- end }}
    {{- with and $admin .Values.networkPolicy.adminFrom }}
    - from: {{- toYaml . | nindent 8 }}
      ports:
        - port: admin
    {{- end }}
{{- end }}
{{- if .Values.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - secretName: {{ . }}
      hosts: {{- toYaml (concat $hosts $consoleHosts) | nindent 8 }}
  {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: s3
    {{- end }}
    {{- range $consoleHosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: console
    {{- end }}
{{- end }}
