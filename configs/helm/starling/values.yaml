# The number of pods. Change it with `helm upgrade`, which first moves the data off the pods that it removes.
nodes: 3

image:
  # Required: where you pushed the image of configs/container/Containerfile.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# An existing Secret whose entry cluster.key is the file from `kvcli security init`. Defaults to RELEASE-key.
keySecret: ""

# Sections of configs/kvnode.toml, such as {log: {format: json}}. A change restarts the pods one at a time.
settings: {}

# Serves Redis clients on port 6379, with TLS.
redis: false

# Each pod's volume. Kubernetes does not let an upgrade change these.
storage:
  size: 10Gi
  className: ""

# A node sizes its caches and its index by the memory limit.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# Never puts two pods on one machine. Turn it off only for trials: that machine's failure can then lose data.
onePodPerMachine: true

zones:
  # Spreads pods and each key's replicas over zones. Creates a ClusterRole that may read Kubernetes nodes.
  enabled: false
  label: topology.kubernetes.io/zone

# How long a terminating pod keeps serving while its stop would cost some key its quorum.
stopWaitSeconds: 600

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

# Of the backup and of the chart's other short-lived containers.
jobResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 1Gi}

clusterDomain: cluster.local
podAnnotations: {}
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
