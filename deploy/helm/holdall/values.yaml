# One server with its data on a volume claim. README.md has examples, also for many servers.

image:
  # `make image` builds it. Push it to a registry that your cluster can read.
  repository: holdall
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The settings of docs/reference/settings.md, as the text of holdall.toml.
config: ""

# A Secret with variables of docs/reference/settings.md, such as HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY.
# Without a name, the chart creates a Secret with new root credentials, and keeps it from then on.
existingSecret: ""

# An existing ServiceAccount for the pods, such as one with a role of AWS (docs/reference/clouds.md).
serviceAccountName: ""

storage:
  # Number of volume claims. Holdall keeps up to three copies of each object, each on another volume, so use several
  # claims if each one is a disk of its own. One is enough if the storage class keeps copies itself.
  volumes: 1
  size: 100Gi
  # Default: the default class of the cluster.
  className: ""

# The pod records its deployment in a ConfigMap, and from then on refuses empty volumes. This needs a Role.
record:
  enabled: true
  # Of the container that writes the record. Default: 20m and 32Mi, where `resources` has an amount.
  resources: {}

# Many servers without volumes, which share a database and a part store (docs/guides/scale-out.md). Needs `existingSecret`.
scaleOut:
  enabled: false
  # Each server opens up to 24 connections to the database.
  minServers: 2
  maxServers: 4
  # A server is added when the processors are busier than this, in percent of `resources.requests.cpu`.
  cpuPercent: 70

resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

# TLS in the server itself, for the S3 port. The admin port keeps plain HTTP inside the cluster.
tls:
  # A Secret of the type kubernetes.io/tls. The server uses a renewed certificate without a restart.
  secret: ""

service:
  type: ClusterIP
  port: 9000
  # The Service also has the console, on port 9002.
  console: true
  # The listener of `webdav.address` in `config`, on port 9003.
  webdav: false
  annotations: {}

ingress:
  enabled: false
  className: ""
  # "*.s3.example.com" as well, for buckets in the host name.
  # The host of `listen.public_url` in `config` is added.
  hosts: [s3.example.com]
  # Names of the console, the page for people.
  consoleHosts: []
  # A Secret with the certificate. Without it, the ingress has no TLS.
  tlsSecret: ""
  annotations: {}

networkPolicy:
  enabled: true
  # Who may reach the admin port, with health and metrics. The ports of S3 and the console are open to all.
  adminFrom:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring

# ServiceMonitor, PrometheusRule and a dashboard for Grafana. Needs the Prometheus Operator.
monitoring:
  enabled: false
  # Labels by which your Prometheus finds them, such as `release: kube-prometheus-stack`.
  labels: {}

# Files for the server, such as a set-up file or certificates of your own authority.
extraVolumes: []
extraVolumeMounts: []

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # `Always` would let the group read the secret files of the server, and takes long with many files.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

nodeSelector: {}
tolerations: []
affinity: {}
