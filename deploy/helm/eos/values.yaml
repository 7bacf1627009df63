# An image that was built from deploy/Containerfile.
image: eos:latest
imagePullPolicy: IfNotPresent
# Such as [{ name: registry }].
imagePullSecrets: []

# The pods' uid, which is also the gid of their volumes. With `platform`, the cluster assigns both, as OpenShift
# requires. Choose it at installation: the files of a node belong to the uid that created them.
runAsUser: 990

# Labels for all objects, and further labels and annotations for the pods.
commonLabels: {}
podLabels: {}
podAnnotations: {}

# The URL at which users reach port 8443 of the Service. Invitations and the certificate use it.
# The default fits `kubectl port-forward service/RELEASE 8443 8444 8445`.
publicUrl: https://localhost:8443

# A Service of another type than ClusterIP has only the ports with TLS, and does not serve /metrics.
service:
  type: ClusterIP
  annotations: {}

# Size and class of each node's volume, which holds metadata and file contents.
storage:
  size: 100Gi
  className: ""

# The first administrator, and the buckets that it owns.
admin: admin
buckets: []

# Whether a new instance serves clients without credentials. Change it later with `eos vid anonymous`.
anonymous: false

# Whether a new instance keeps hourly and daily snapshots. Change it later with `eos snapshot schedule`.
snapshots: true

# An existing Secret with any of EOS_ADMIN_PASSWORD, EOS_S3_ACCESS_KEY and EOS_S3_SECRET_KEY.
# Without a password, the log of the first pod shows an invitation link.
credentialsSecret: ""

# Commands of eos, which run as root after each install and upgrade, such as [user add ann bob].
commands: []
# An existing Secret whose key `commands` has further ones, one per line, such as those with S3 keys.
commandsSecret: ""

# An existing Secret of type kubernetes.io/tls, for the host in publicUrl.
# Without one, the instance is its own certificate authority.
tlsSecret: ""

# How long a pod tries to drain its node before it stops anyway.
drainSeconds: 240

# Further settings, such as eos.oidc.issuer: https://login.example.org. They are stored in a Secret.
settings: {}

resources:
  requests:
    cpu: "1"
    memory: 2Gi

# Whether the three voters must run on different machines. With auto, a new release requires it, and
# an upgrade keeps the earlier choice. Set it to false on fewer than three machines.
separateVoters: auto

# These go into the pods as they are. Without constraints, pods prefer different machines.
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

# Pods that only store file contents. They have the storage, resources and five placement values
# above, unless you set those here too.
diskPods:
  count: 0
