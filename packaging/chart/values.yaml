# Brokers. Change the number with `helm upgrade`: a job then empties the brokers that go. `kubectl scale` does not.
replicas: 3
# The first so many brokers found the cluster. The number never changes, and `replicas` cannot go below it.
seeds: 3

image:
  repository: localhost/kontiki
  tag: ""  # the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

storage:
  size: 20Gi
  className: ""  # the cluster's default

# Keys of docs/settings.md, such as `default-retention: 30d`. A change restarts the brokers one by one.
settings: {}

# An existing Secret with certificates or users. Its files appear in /etc/kontiki-secret. If clients need TLS or a login,
# add client.conf for the jobs that scale down.
secretName: ""

resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# true: a pod waits until it has a machine without another broker. false: it only prefers one.
requireSeparateNodes: false
nodeSelector: {}
tolerations: []
podAnnotations: {}
clusterDomain: cluster.local
