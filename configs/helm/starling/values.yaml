# For a parent chart's `condition`. If false, the chart renders nothing.
enabled: true

# Objects are named RELEASE, or RELEASE-starling in a subchart. nameOverride makes that RELEASE-OVERRIDE, and
# fullnameOverride replaces it. The volumes are found by this name, so do not change it later.
nameOverride: ""
fullnameOverride: ""

# The number of pods. A pod that is scaled away hands over its data before it stops.
nodes: 3

image:
  # Required: where you pushed the image of configs/container/Containerfile.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  # Pins the image, as in "sha256:...".
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# An existing Secret whose entry cluster.key is the file from `kvcli security init`. Defaults to RELEASE-key.
keySecret: ""

# Existing Secrets with your own certificates, such as those of cert-manager.
tls:
  # Has tls.crt and tls.key, for the client ports.
  secret: ""
  # Has ca.crt, the authority whose client certificates can log in.
  clientCaSecret: ""

# Sections of configs/kvnode.toml, such as {log: {format: json}}. A change restarts the pods one at a time.
# {node: {count: auto}} runs as many nodes in each pod as suit its resources.
settings: {}

# Serves Redis clients on port 6379, with TLS.
redis: false

# The Service for clients, and for linked sites: see docs/operate/sites.md.
service:
  type: ClusterIP
  loadBalancerSourceRanges: []
  labels: {}
  annotations: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  # An existing Secret with ca.pem, and with the token of a user who has the role monitor. Defaults to NAME-monitor.
  secret: ""
  interval: ""
  labels: {}

# Each pod's volume. An upgrade alone cannot change these: see "Growing the volumes" in docs/operate/containers.md.
storage:
  size: 10Gi
  className: ""

# A node sizes its caches and its index by the memory limit.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# Never puts two pods on one machine. If false, a key's replicas still go to different machines where there are enough.
onePodPerMachine: true

zones:
  # Spreads pods and each key's replicas over zones. Creates a ClusterRole that may read Kubernetes nodes.
  enabled: false
  label: topology.kubernetes.io/zone

# How long a terminating pod keeps serving while its stop would cost some key its quorum. An upgrade that skips
# the check waits this long for a pod that is down. A pod that is unready itself waits ten minutes at most.
stopWaitSeconds: 86400

# How long a pod that is scaled away may take to hand over its data. A change applies to pods that start afterwards.
handoverSeconds: 3600

# The job that refuses an unsafe upgrade or rollback.
check:
  enabled: true
  deadlineSeconds: 240

backup:
  # An existing PersistentVolumeClaim. Setting it turns backups on.
  claim: ""
  schedule: "30 2 * * *"
  # Each full backup is followed by this many incremental ones.
  increments: 6
  # The number of full backups that are kept, with their incremental ones.
  keep: 3
  # Public keys of `kvcli backup keygen`, each "starling-public-key:...". Setting one encrypts the backups.
  encryptTo: []
  # A backup that takes longer is stopped, so that it does not hold up the next one.
  deadlineSeconds: 82800

# Of the jobs, the reconciler and the nodes' init container.
jobResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 1Gi}

# The account of all pods but the check. The chart binds its roles to it, also if it does not create it.
serviceAccount:
  create: true
  # Defaults to the name of the other objects.
  name: ""
  annotations: {}

# On all objects and pods, but not on the volumes' claims.
commonLabels: {}
commonAnnotations: {}
# On the nodes' pods.
podLabels: {}
podAnnotations: {}
# On the jobs, their pods and the reconciler's pod.
jobLabels: {}
jobAnnotations: {}

# For the nodes and for the check before an upgrade, in the form that Kubernetes gives them.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# For the nodes, in addition to onePodPerMachine. The other pods take only nodeAffinity.
affinity: {}

clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
priorityClassName: ""
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
