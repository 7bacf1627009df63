# An image that was built from deploy/Containerfile.
image: eos:latest

# Size and class of each node's volume, which holds metadata and file contents.
storage:
  size: 100Gi
  className: ""

# The first administrator, and the buckets that it owns.
admin: admin
buckets: []

# An existing Secret with any of EOS_ADMIN_PASSWORD, EOS_S3_ACCESS_KEY and EOS_S3_SECRET_KEY.
# Without a password, the log of the first pod shows an invitation link.
credentialsSecret: ""

# An existing Secret of type kubernetes.io/tls. Logins need TLS, here or at a trusted proxy.
tlsSecret: ""

# Further settings, such as eos.http.public-url: https://files.example.org
settings: {}

resources:
  requests:
    cpu: "1"
    memory: 2Gi
