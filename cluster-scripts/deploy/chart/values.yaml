# Required: an image built from cluster-scripts/deploy/Containerfile.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # names

# Required: three zones, each as {name: a, storageClass: zone-a}. The class must keep its volumes in that zone.
zones: []
# The size of each node's disk.
storage: 100Gi

# One replica of a server is active, and the others stand by. Optional: cache and cacheDisk, such as 20GiB (docs/guides/caches.md).
servers:
  - {engine: postgres, volume: postgres, port: 5432, replicas: 3}

# With a volume here, the Service RELEASE-dynamodb serves DynamoDB's API on port 8000 (docs/guides/dynamodb.md).
# A change restarts the storage nodes, one at a time.
dynamodb:
  volumes: []

# Adds the Service RELEASE-VOLUME-active for each server: one address that leads to its active pod.
activeService: true

# The pods that serve clones and restores of those volumes; 0 for none.
clones:
  replicas: 3

# With a Secret here, three pods run backups and mirrors (docs/guides/kubernetes.md).
jobs:
  secrets: {} # backup-VOLUME: NAME, mirror-VOLUME/PEER: NAME, or replication-VOLUME/REGION: NAME
  archiveClaim: "" # a ReadWriteMany claim for archives in /archive, instead of S3

# Stops everything that writes, for `hexad recover`.
recovery: false

# With false, you provide the Secrets (docs/guides/kubernetes.md).
generateSecrets: true
# Serves /metrics on the pods' addresses, without authentication.
exposeMetrics: false
clusterDomain: cluster.local

# For all pods.
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podLabels: {}

# A change restarts the storage nodes, one at a time.
nodeAnnotations: {}
# An empty one gets the small requests of templates/_pods.tpl.
resources:
  node: {}
  compute: {}
  server: {}
  clones: {}
  runner: {}
  admin: {}
