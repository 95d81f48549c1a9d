{{- $name := include "holdall.name" . }}
{{- $scaleOut := .Values.scaleOut.enabled }}
{{- if and $scaleOut (not .Values.existingSecret) }}
{{- fail "scaleOut needs existingSecret: all servers share the root credentials, the master key and the password of the database" }}
{{- end }}
{{- $ports := dict "s3" (include "holdall.s3Port" .) "admin" (include "holdall.adminPort" .) "console" (include "holdall.consolePort" .) "webdav" (include "holdall.webdavPort" .) }}
{{- if not $ports.s3 }}
{{- fail "config: no client can reach listen.address on a loopback address; remove it, or write a port alone, such as :9000" }}
{{- end }}
{{- $used := values $ports | compact }}
{{- if ne (len $used) (len (uniq $used)) }}
{{- fail "config: two listeners have the same port; set listen.address, listen.admin_address, console.address and webdav.address" }}
{{- end }}
{{- $volumes := include "holdall.setting" (list . "storage" "volumes") }}
{{- if and $volumes (not $scaleOut) (not (contains (printf "[/volumes/{1...%d}]" (int .Values.storage.volumes)) $volumes)) }}
{{- fail "config: remove storage.volumes; the data is on the volume claims, whose number is the value storage.volumes" }}
{{- end }}
apiVersion: apps/v1
kind: {{ $scaleOut | ternary "Deployment" "StatefulSet" }}
metadata:
  name: {{ $name }}
  labels: {{- include "holdall.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "holdall.selector" . | nindent 6 }}
  {{- if $scaleOut }}
  # The autoscaler sets the number of replicas.
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  {{- else }}
  replicas: 1
  serviceName: {{ $name }}-admin
  {{- end }}
  template:
    metadata:
      labels: {{- include "holdall.selector" . | nindent 8 }}
      annotations:
        # A change of the settings restarts the server.
        checksum/config: {{ .Values.config | sha256sum }}
        kubectl.kubernetes.io/default-container: holdall
    spec:
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      # Longer than listen.shutdown_grace.
      terminationGracePeriodSeconds: 60
      {{- if not $scaleOut }}
      initContainers:
        - name: check
          {{- include "holdall.recordContainer" (list . "check") | nindent 10 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
      {{- end }}
      containers:
        - name: holdall
          {{- include "holdall.image" . | nindent 10 }}
          args:
            - serve
            - --config=/etc/holdall/holdall.toml
            {{- if not $scaleOut }}
            - /volumes/{1...{{ .Values.storage.volumes }}}
            {{- end }}
          envFrom:
            - secretRef:
                name: {{ .Values.existingSecret | default $name }}
          env:
            # Commands in the pod need the settings of the server.
            - name: HOLDALL_CONFIG
              value: /etc/holdall/holdall.toml
          {{- if not $scaleOut }}
            - name: HOLDALL_VOLUMES
              value: /volumes/{1...{{ .Values.storage.volumes }}}
          {{- end }}
          {{- if .Values.tls.secret }}
            - name: HOLDALL_TLS_CERTIFICATE
              value: /tls/tls.crt
            - name: HOLDALL_TLS_KEY
              value: /tls/tls.key
            {{- if not (include "holdall.setting" (list . "tls" "admin")) }}
            - name: HOLDALL_TLS_ADMIN
              value: "false"
            {{- end }}
          {{- end }}
          ports:
            {{- range $listener := list "s3" "admin" "console" "webdav" }}
            {{- with get $ports $listener }}
            - name: {{ $listener }}
              containerPort: {{ . }}
            {{- end }}
            {{- end }}
          startupProbe:
            httpGet: {{- include "holdall.probe" (list . "live") | nindent 14 }}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {{- include "holdall.probe" (list . "live") | nindent 14 }}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {{- include "holdall.probe" (list . "ready") | nindent 14 }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          {{- if $scaleOut }}
          lifecycle:
            preStop:
              exec:
                # Time for load balancers to stop sending requests.
                command: [sleep, "5"]
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "holdall.securityContext" . | nindent 12 }}
          volumeMounts:
            - name: config
              mountPath: /etc/holdall
            {{- if .Values.tls.secret }}
            - name: tls
              mountPath: /tls
              readOnly: true
            {{- end }}
            {{- if not $scaleOut }}
            - name: state
              mountPath: /var/lib/holdall
            {{- range until (int .Values.storage.volumes) }}
            - name: volume-{{ add1 . }}
              mountPath: /volumes/{{ add1 . }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- if include "holdall.records" . }}
        - name: record
          {{- include "holdall.recordContainer" (list . "write") | nindent 10 }}
          resources: {{- include "holdall.recordResources" . | nindent 12 }}
        {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
        {{- with .Values.tls.secret }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- if not $scaleOut }}
        - name: state
          emptyDir: {}
        - name: record-scripts
          configMap:
            name: {{ $name }}-scripts
        {{- end }}
        {{- if include "holdall.records" . }}
        - name: record-account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if $scaleOut }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "holdall.selector" . | nindent 14 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- if not $scaleOut }}
  volumeClaimTemplates:
    {{- range until (int .Values.storage.volumes) }}
    - metadata:
        name: volume-{{ add1 . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.storage.size }}
    {{- end }}
  {{- end }}
