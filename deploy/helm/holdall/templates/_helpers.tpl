{{- define "holdall.name" -}}
{{- if contains "holdall" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-holdall{{ end }}
{{- end }}

{{- define "holdall.selector" -}}
app.kubernetes.io/name: holdall
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The pods that get requests. A second pod of the StatefulSet would have empty volumes, and so be another deployment. */}}
{{- define "holdall.servingPods" -}}
{{ include "holdall.selector" . }}
{{- if not .Values.scaleOut.enabled }}
statefulset.kubernetes.io/pod-name: {{ include "holdall.name" . }}-0
{{- end }}
{{- end }}

{{- define "holdall.labels" -}}
{{ include "holdall.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- /* The value of a setting in `config`, without quotation marks; empty if it is not set. Arguments: root, section, name. */}}
{{- define "holdall.setting" -}}
{{- $key := printf "%s.%s" (index . 1) (index . 2) }}
{{- $section := "" }}
{{- range splitList "\n" (index . 0).Values.config }}
{{- $line := regexReplaceAll "[\\s\"']|#.*" . "" }}
{{- if regexMatch "^\\[[a-z0-9_.]+\\]$" $line }}
{{- $section = printf "%s." (trimAll "[]" $line) }}
{{- else if hasPrefix (printf "%s=" $key) (print $section $line) }}
{{- regexReplaceAll "^[^=]*=" $line "" }}
{{- else if hasPrefix (printf "%s={" (index $ 1)) (print $section $line) }}
{{- regexFind (printf "[{,]%s=[^,}]*" (index $ 2)) $line | splitList "=" | last }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The port of a listener; empty if it is off, or if only the pod can reach it. Arguments: root, section, name, default port. */}}
{{- define "holdall.port" -}}
{{- $address := include "holdall.setting" . | default (printf ":%d" (index . 3)) }}
{{- if not (regexMatch "^(off$|127\\.|\\[::1\\])" $address) }}{{ splitList ":" $address | last }}{{ end }}
{{- end }}

{{- define "holdall.s3Port" }}{{ include "holdall.port" (list . "listen" "address" 9000) }}{{ end }}
{{- define "holdall.adminPort" }}{{ include "holdall.port" (list . "listen" "admin_address" 9001) }}{{ end }}
{{- define "holdall.consolePort" }}{{ include "holdall.port" (list . "console" "address" 9002) }}{{ end }}
{{- define "holdall.webdavPort" }}
{{- if include "holdall.setting" (list . "webdav" "address") }}{{ include "holdall.port" (list . "webdav" "address" 0) }}{{ end }}
{{- end }}

{{- define "holdall.publicUrl" }}{{ include "holdall.setting" (list . "listen" "public_url") | lower | trimSuffix "/" }}{{ end }}

{{- /* Not empty if the server has files with certificates. */}}
{{- define "holdall.hasCertificates" }}
{{- if or .Values.tls.secret (include "holdall.setting" (list . "tls" "certificate")) (include "holdall.setting" (list . "tls" "directory")) }}true{{ end }}
{{- end }}

{{- /* Not empty if the server obtains its certificate by ACME. */}}
{{- define "holdall.usesAcme" }}
{{- $isDirect := has (include "holdall.setting" (list . "listen" "trusted_proxies")) (list "" "[]") }}
{{- if and (hasPrefix "https:" (include "holdall.publicUrl" .)) (not (include "holdall.hasCertificates" .)) }}
{{- if or $isDirect (include "holdall.setting" (list . "acme" "directory")) }}true{{ end }}
{{- end }}
{{- end }}

{{- /* A probe. It asks the S3 listener if the kubelet cannot use the admin listener. Arguments: root, and live or ready. */}}
{{- define "holdall.probe" -}}
{{- $root := index . 0 }}
{{- $tls := include "holdall.hasCertificates" $root }}
{{- $adminTls := include "holdall.setting" (list $root "tls" "admin") | default (empty $root.Values.tls.secret | toString) }}
{{- if and (include "holdall.adminPort" $root) (not (include "holdall.setting" (list $root "tls" "client_ca"))) -}}
path: /health/{{ index . 1 }}
port: admin
{{- $tls = and $tls (eq $adminTls "true") }}
{{- else -}}
path: /minio/health/{{ index . 1 }}
port: s3
{{- end }}
{{- if $tls }}
scheme: HTTPS
{{- end }}
{{- end }}

{{- define "holdall.image" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{- define "holdall.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{- /* Not empty if the pod records its deployment. After `--reuse-values` from an earlier chart, the value `record` is missing. */}}
{{- define "holdall.records" }}
{{- if and (not .Values.scaleOut.enabled) (ne (toString (.Values.record).enabled) "false") }}true{{ end }}
{{- end }}

{{- /* The resources of the container `record`: small amounts of those that the server has, so that the pod keeps its class of service. */}}
{{- define "holdall.recordResources" }}
{{- $resources := dict }}
{{- range $kind, $amounts := pick (.Values.resources | default dict) "requests" "limits" }}
{{- $small := dict }}
{{- range $resource, $amount := dict "cpu" "20m" "memory" "32Mi" }}
{{- if get ($amounts | default dict) $resource }}{{ $_ := set $small $resource $amount }}{{ end }}
{{- end }}
{{- $_ := set $resources $kind $small }}
{{- end }}
{{- toYaml ((.Values.record).resources | default $resources) }}
{{- end }}

{{- /* A container that runs files/record.sh. Arguments: root, and check or write. */}}
{{- define "holdall.recordContainer" -}}
{{- $root := index . 0 }}
{{- $name := include "holdall.name" $root -}}
{{ include "holdall.image" $root }}
command: [sh, /scripts/record.sh, {{ index . 1 }}]
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- include "holdall.securityContext" $root | nindent 2 }}
env:
  - name: NAME
    value: {{ $name }}
  - name: POD
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  - name: NAMESPACE
    valueFrom:
      fieldRef: {fieldPath: metadata.namespace}
  # The kubelet reads it, so a start does not depend on the network of the pod.
  - name: RECORDED
    valueFrom:
      configMapKeyRef: {name: {{ $name }}-deployment, key: deployment-id, optional: true}
volumeMounts:
  - name: record-scripts
    mountPath: /scripts
  {{- if eq (index . 1) "write" }}
  - name: record-account
    mountPath: /account
  {{- end }}
  {{- range until (int $root.Values.storage.volumes) }}
  - name: volume-{{ add1 . }}
    mountPath: /volumes/{{ add1 . }}
    readOnly: true
  {{- end }}
{{- end }}
