image:
  # Where the nodes can pull the image that the release's Dockerfile builds.
  repository: tenet
  # Empty: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 3, 5 or 7. Change it with `helm upgrade`, which also changes the membership. `kubectl scale` does not.
replicas: 3

# A member stays within its memory limit. Without a request for memory, Kubernetes reserves the limit.
resources:
  requests: {cpu: 500m}
  limits: {memory: 2Gi}

# The volume of each member. Kubernetes does not let an upgrade change these.
storage:
  size: 16Gi
  # Empty: the default class.
  className: ""

# The continuous backup. Set `url` or `claim`, or switch it off.
archive:
  enabled: true
  # s3://BUCKET/PREFIX, with ?endpoint=https://HOST:PORT for another store than Amazon's.
  url: ""
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION.
  credentialsSecret: ""
  # Instead of S3: a PersistentVolumeClaim that all members can mount (ReadWriteMany).
  claim: ""
  retention: 168h
  # A Secret with the encryption keys as `backup.keys`. Empty: the chart makes NAME-archive-key.
  keySecret: ""

# Only for `helm install`: makes the cluster from the archive, on new volumes.
restore:
  enabled: false
  # A time such as 2026-12-24T18:00:00Z, or a point that tenetctl or tenetutl has printed. Empty: the latest state.
  time: ""

# Each user gets the Secret NAME-user-USER with a client certificate. Access is read, write or readwrite.
#   shop:
#     - {prefix: /shop/, access: readwrite}
users: {}

tls:
  # false: you provide the Secrets NAME-server, NAME-peer and NAME-user-root. Needed where charts are only rendered, as in Argo CD.
  generate: true
  # More DNS names for the members' certificate, such as that of a load balancer.
  extraNames: []

monitoring:
  # The namespace of Prometheus. The network policy opens the metrics port only to it.
  # Metrics number the callers. For their names, add --metrics-names to extraArgs.
  namespace: monitoring
  # For the Prometheus Operator: a PodMonitor, and the labels by which it is selected.
  podMonitor: false
  labels: {}

clusterDomain: cluster.local

# More flags of the members, such as --quota-backend-bytes=8589934592.
extraArgs: []
extraEnv: []

serviceAccount:
  # For a role that may write the archive, such as eks.amazonaws.com/role-arn.
  annotations: {}

podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# false lets members share a node, as in a test cluster. They prefer different zones.
oneMemberPerNode: true
# Replaces those two rules.
affinity: {}
