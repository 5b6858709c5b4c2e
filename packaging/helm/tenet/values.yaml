image:
  # Where the nodes can pull the image that the release's Dockerfile builds.
  repository: tenet
  # Empty: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The objects are named RELEASE-tenet, which is NAME below. These replace `tenet`, or all of it. Set them before the installation.
nameOverride: ""
fullnameOverride: ""

# 1, 3, 5 or 7. The membership follows this value. It does not follow `kubectl scale`.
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
  # In Azure: azblob://CONTAINER/PREFIX?account=NAME.
  url: ""
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, or AZURE_STORAGE_SAS_TOKEN.
  credentialsSecret: ""
  # Instead of a URL: a PersistentVolumeClaim that all members can mount (ReadWriteMany).
  claim: ""
  # Such as 168h or 30d.
  retention: 168h
  # A Secret with the encryption keys as `backup.keys`. Empty: the chart makes NAME-archive-key.
  keySecret: ""

# Makes the cluster from the archive or from a snapshot. It counts only while all volumes are empty.
restore:
  enabled: false
  # A time such as 2026-12-24T18:00:00Z, or a point that tenetctl or tenetutl has printed. Empty: the latest state.
  time: ""
  # The ID of the lost cluster, in quotes, if its release is still installed. The ConfigMap NAME-founded has it.
  replaces: ""
  # Instead of the archive: a file of `etcdctl snapshot save` on a PersistentVolumeClaim. All members mount the claim while it is named here.
  snapshot:
    claim: ""
    file: ""
    # What is added to the revision, so that watchers read again and no revision repeats. 0: the restore chooses.
    bumpRevision: 0

# Goes on with the volumes and names of Bitnami's etcd chart. It stays set for the life of the cluster.
takeOver:
  # That of the first pod, as `etcdctl member list` prints it: http://db-etcd-0.db-etcd-headless.shop.svc.cluster.local:2380
  peerUrl: ""

auth:
  # certificate: each user gets the Secret NAME-user-USER with a client certificate.
  # password:    each user gets the Secret NAME-password-USER with the key `password`, unless you have made it.
  # none:        whoever reaches the client port can do everything.
  method: certificate
  # A Secret of yours with root's password, and its key.
  existingSecret: ""
  existingSecretKey: password

# The users beside root. Access is read, write or readwrite. A prefix cannot be empty.
#   shop:
#     - {prefix: /shop/, access: readwrite}
#   auditor:
#     - {allKeys: true, access: read}
users: {}

tls:
  # false: clients call http://, and passwords cross the network as they are.
  clients: true
  # false: only the network policy guards the peer port. This cannot change after the installation.
  peers: true
  # false: you provide the Secrets NAME-server, NAME-peer and NAME-user-root.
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

# auto: members keep a day of history, and compact and defragment as needed. off: they keep an hour, and do no more.
# Empty: auto for a new installation, and off for one that was upgraded or found data on its volumes.
upkeep: ""

# More flags of the members, such as --quota-backend-bytes=8589934592.
extraArgs: []
# More variables of the members, such as HTTPS_PROXY. The chart then adds the API server and the members to NO_PROXY.
extraEnv: []

serviceAccount:
  # For a role that may write the archive, such as eks.amazonaws.com/role-arn or azure.workload.identity/client-id.
  annotations: {}

# The user of the processes, and the group of the volumes. `auto` leaves both to the platform, as OpenShift demands.
userId: 2379

podLabels: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# false lets members share a node, as in a test cluster. They prefer different zones.
oneMemberPerNode: true
# Replaces those two rules.
affinity: {}
