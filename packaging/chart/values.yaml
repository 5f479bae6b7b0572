# Brokers. Change the number with `helm upgrade`: a job then empties the brokers that go. `kubectl scale` does not.
replicas: 3
# The first so many brokers found the cluster. The number stays as it is. After the first start, `replicas` may go below it.
seeds: 3

# An upgrade is refused if it would stop a pod while another one is not ready. The upgrade to this revision is not.
uncheckedRevision: 0

image:
  repository: localhost/kontiki
  tag: ""  # the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names of Secrets

storage:
  size: 20Gi  # docs/run/kubernetes.md says how to enlarge volumes that exist
  className: ""  # the cluster's default

# Keys of docs/reference/settings.md, such as `default-retention: 30d`. A change restarts the brokers one by one.
# For backups, set `backup-to: s3://NAME/PREFIX`, and give the keys by `env` or `serviceAccount`.
# For single sign-on to the console, set the `oauth-*` keys of docs/run/console-sign-on.md, and put the client's secret into `secretName`.
settings: {}

# An existing Secret with certificates, users or the console's client secret. Its files appear in /etc/kontiki-secret.
# If clients need TLS or a login, add client.conf for the jobs that scale down or back up, and for a seed with a new volume,
# which looks for its cluster.
secretName: ""

# Raise the limit of memory together with its request. A ResourceQuota on limits.cpu also needs a limit of cpu.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}
# For the jobs that scale down or back up. By default they request 100m and 128Mi, and are limited to 1 cpu and 1Gi.
jobResources: {}

# The user and the group of all pods. `auto` leaves them to the platform, as OpenShift requires.
userId: 10001
# Further volumes of all pods, such as the Secrets of cert-manager, as in a pod's `volumes` and `volumeMounts`.
extraVolumes: []
extraVolumeMounts: []

# Only brokers reach the peer port. The pods of this namespace reach the ports for Kafka and HTTP.
networkPolicy:
  enabled: true
  clients: []  # further sources for these two ports, such as Prometheus, as in a NetworkPolicy's `from`

# For backups without a bucket: a CronJob that runs `kontiki backup`.
backup:
  schedule: ""  # such as "30 2 * * *"
  claimName: ""  # an existing PersistentVolumeClaim, with room for two more backups than `keep`
  keep: 7

# An idle pod for `kontiki restore` and `kontiki recover`. It mounts each of these claims at /mnt/NAME.
# It has the brokers' account and variables, and so reaches their bucket.
toolbox:
  enabled: false  # a claim also enables it
  claims: []

# true: a pod waits until it has a machine without another broker. false: it only prefers one.
requireSeparateNodes: false
# true: the pods spread evenly over at least three zones, or wait. false: they only prefer to spread.
requireThreeZones: false
# The brokers' affinity. A podAntiAffinity here replaces the chart's preference for separate machines.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# Kafka clients outside Kubernetes. Each broker gets a Service of its own.
external:
  addresses: []  # HOST:PORT of each broker as those clients reach it, in the order of the pods
  type: LoadBalancer  # or ClusterIP; or NodePort, which opens each PORT on the machines (usually 30000 to 32767)
  annotations: {}  # the same on each Service
  allowWithoutLogins: false  # true: everybody who reaches an address may read and delete all data

# Resources for the Prometheus Operator.
monitoring:
  serviceMonitor: false
  rules: ""  # the output of `kontiki metrics rules`; give it with --set-file
  labels: {}  # by which your Prometheus selects both

# The brokers' account. Its token is not mounted.
serviceAccount:
  create: false
  name: ""  # with `create`, the name of the StatefulSet; else the namespace's default
  annotations: {}

# Further variables of the brokers, as in a container's `env`.
env: []
# Labels of all resources except the volumes.
commonLabels: {}
# These two are for the brokers' pods only.
podLabels: {}
podAnnotations: {}
clusterDomain: cluster.local
