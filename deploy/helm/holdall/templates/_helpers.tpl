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

{{- /* A probe. It asks the S3 listener if the kubelet cannot use the admin listener. Arguments: root, and live or ready. */}}
{{- define "holdall.probe" -}}
{{- $root := index . 0 }}
{{- $tls := or $root.Values.tls.secret (include "holdall.setting" (list $root "tls" "certificate")) (include "holdall.setting" (list $root "tls" "directory")) }}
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
