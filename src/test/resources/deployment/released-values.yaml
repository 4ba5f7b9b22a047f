# For the condition of a parent chart's dependency. This chart ignores it.
enabled: true

image:
  # Image name, including the registry. No image is published; see docs/install/container.md
  repository: mqtt-dq
  # Defaults to the chart's appVersion.
  tag: ""
  # Image digest (sha256:…). Overrides the tag.
  digest: ""
  # Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent
# Secrets with credentials for a private registry.
imagePullSecrets: []

# Replaces the chart name in resource names.
nameOverride: ""
# Replaces the full name (release and chart name) in resource names.
fullnameOverride: ""
# Labels added to every object and pod.
commonLabels: {}

# The site's name in `${node}` and in status messages, not a Kubernetes node. Pods other than pod 0 append the last part
# of their own name. Empty selects the pod's name, which is the same at every site.
nodeName: ""

# With the disk engine, each replica has its own volume, which remains after a scale-down, and more than one replica
# requires shared subscriptions at the broker, cluster.order and the login Secret. 0 stops the service.
replicaCount: 1

# The storage engine. A change restarts the pods.
engine:
  # disk runs a StatefulSet. kafka runs a Deployment, requires the login Secret, and ignores persistence and drain.
  type: disk
  # Prefix of the Kafka topics. Defaults to the namespace and the full name, joined by an underscore. Set it if several
  # Kubernetes clusters share one Kafka. An upgrade that changes it is refused.
  name: ""
  # Required with kafka: none for a new release, migrate to copy the volume of pod 0, or abandon to leave it undelivered.
  diskBacklog: ""
  kafka:
    # Kafka nodes, as host:port.
    bootstrapServers: []
    # Replicas of each topic.
    replicationFactor: 3
    tls:
      # Uses TLS with the JVM's trusted CAs. Either Secret also enables TLS.
      enabled: false
      # Secret with the CA certificate.
      caSecretName: ""
      # Key of the CA certificate in that Secret.
      caKey: ca.crt
      # Secret with a client certificate and its private key.
      clientSecretName: ""
      # Key of the client certificate in that Secret. Strimzi uses user.crt.
      clientCertificateKey: tls.crt
      # Key of the private key in that Secret. Strimzi uses user.key.
      clientPrivateKeyKey: tls.key
    sasl:
      # Secret with the JAAS configuration. Empty disables SASL.
      secretName: ""
      # Key of the JAAS configuration in that Secret.
      jaasConfigKey: sasl.jaas.config
      # SASL mechanism. It must match the login module in sasl.jaas.config.
      mechanism: SCRAM-SHA-512
    # Directory with the jar files of a login plugin, in your own image or in extraVolumeMounts.
    pluginDir: ""
    # Settings of new topics, such as {segment.bytes: 104857600}. The value default leaves a setting to the cluster.
    topicSettings: {}
    # Further Kafka client properties, such as {request.timeout.ms: 5000}. They are visible in the pod's variables.
    properties: {}

cluster:
  # Uses shared subscriptions with a single replica too, so that scaling does not reconnect the bridges.
  enabled: false
  # Group name of the shared subscriptions. Defaults to the full name.
  shareGroup: ""
  # Required with several replicas on the disk engine, which share each topic's messages: unordered accepts that they can
  # overtake each other, and byBroker declares that the broker assigns each topic to one replica. Kafka keeps the order.
  order: ""

# On scale-down, a removed replica unsubscribes and delivers its backlog before it exits.
drain:
  # If false, a removed replica exits at once, and its backlog stays on its volume.
  enabled: true
  # Drain timeout. Remaining messages stay on the volume until the replica returns.
  deadlineSeconds: 60

# Has no effect. Only v2 is accepted.
defaults: ""

# The configuration file, in HOCON. Changes apply without a restart. The value "${EMQXDQ_NAME}" is read from the key
# EMQXDQ_NAME of the Secret in secrets.environment.
config: |
  local {
    server = "mosquitto:1883"
  }
  remotes {
    # cloud {
    #   server = "mqtts://broker.example.com"
    #   username = "site-1"
    #   password = "${EMQXDQ_CLOUD_PASSWORD}"
    # }
  }
  bridges {
    # to-cloud {
    #   remote = cloud
    #   filter_topic = "devices/#"
    # }
  }
  # queues {
  #   declare {
  #     orders { topic_filter = "orders/#" }
  #   }
  #   listener {
  #     users { worker = "${EMQXDQ_WORKER_HASH}" }
  #     rules = [{ allow = true, username = worker, topics = ["$queue/orders"] }]
  #   }
  # }

# Spring properties, stored as application.yaml in the same ConfigMap. They override config field by field. Log levels
# and the settings that config can hold are hot-reloaded; a change of any other property restarts the pods.
application: {}

configCheck:
  # Validates the configuration in a pre-install and pre-upgrade Job. Skipped if extraArgs or extraEnv add
  # Spring Cloud Kubernetes sources, which the Job cannot read.
  enabled: true

# Message queues. Declare queues, users and ACL rules in config.
queues:
  # The MQTT port for queue consumers, and for devices that publish to a bridge or queue with source = listener.
  listener:
    # Opens the port and creates its Service. If false, queues store messages but cannot be consumed.
    enabled: false
    # Port of the pods and the Service.
    port: 1884
    passwordFile:
      # Secret with the users' password file, from mosquitto_passwd. Changes need no restart.
      secretName: ""
      # Volume claim with that file instead, if it exceeds a Secret's 1 MiB. It is read-only, so a file of mode 0600 must belong to runAsUser.
      existingClaim: ""
      # The file's key in the Secret, or its path in the volume.
      key: passwords
    tls:
      # Secret with tls.crt and tls.key. New connections use a renewed certificate. Empty disables TLS.
      secretName: ""
      # A separate port for TLS, such as 8884, which leaves the other port plain. With 0, that port uses TLS.
      port: 0
    service:
      # Type of the queue Service. Use NodePort or LoadBalancer for consumers outside the cluster.
      type: ClusterIP
      # Annotations of the queue Service.
      annotations: {}
      # Cluster or Local, if the type is not ClusterIP.
      externalTrafficPolicy: ""
      # Node port of queues.listener.port, if the type is not ClusterIP. With 0, Kubernetes chooses one.
      nodePort: 0
      # The same for queues.listener.tls.port.
      tlsNodePort: 0
      # CIDR blocks that may connect, if the type is LoadBalancer. An empty list allows all.
      loadBalancerSourceRanges: []

# Names of Secrets. With the disk engine, pods also start if these do not exist.
secrets:
  # Secret with the API credentials (keys username and password) and the cluster secret (key cluster). The cluster
  # secret allows reading status and consuming, creating and deleting queues, and with Kafka operating bridges.
  # Defaults to the full name plus -login. Without it, the service keeps a generated password in /data/operator-password.
  login: ""
  # Creates the login Secret with random values and keeps them across upgrades. Do not use it with tools that only
  # render the chart, such as Argo CD: each rendering would generate new values.
  generateLogin: false
  # Secret with the EMQXDQ_... keys that the configuration refers to. Defaults to the full name plus -environment.
  environment: ""
  # Mounts both Secrets and the SASL Secret as files instead of exposing them as environment variables. New and changed
  # EMQXDQ_... keys then apply without a restart.
  asFiles: false

accounts:
  # Secret with password files of personal accounts for the web UI and API, from mosquitto_passwd or htpasswd -B. Changes
  # need no restart.
  secretName: ""
  # The key of the operators' file. Empty if there is none.
  operatorsKey: operators
  # The key of the viewers' file. Empty if there is none.
  viewersKey: viewers

# The volume of each replica. An upgrade that changes these values is refused.
persistence:
  # Volume size. It is no limit on k3s, kind or hostPath, where a backlog can fill three quarters of the node's disk.
  # To calculate it, see docs/operations/disk.md#sizing. To change it, see
  # docs/install/kubernetes-recipes.md#resize-the-volumes
  size: 10Gi
  # Defaults to the cluster's default StorageClass.
  storageClassName: ""
  # Access modes of the volume claims.
  accessModes:
    - ReadWriteOnce
  # Annotations of the volume claims.
  annotations: {}
  # An existing PersistentVolumeClaim for a single replica. It replaces the other values of persistence.
  existingClaim: ""

# The REST API and web UI, on port 8080.
service:
  # Type of the Service.
  type: ClusterIP
  # Annotations of the Service.
  annotations: {}
  # Node port, if the type is not ClusterIP. With 0, Kubernetes chooses one.
  nodePort: 0
  # CIDR blocks that may connect, if the type is LoadBalancer. An empty list allows all.
  loadBalancerSourceRanges: []

# HTTPS on the ports 8080 and 8081, with the disk engine. See docs/install/kubernetes-recipes.md#https
https:
  # Secret with tls.crt and tls.key. New connections use a renewed certificate. Empty disables HTTPS.
  secretName: ""
  # Key of the CA certificate in that Secret, such as ca.crt, with which replicas and the ServiceMonitor verify the
  # certificate. Required in a cluster.
  caKey: ""

# An Ingress for the REST API and web UI.
ingress:
  # Creates the Ingress.
  enabled: false
  # Defaults to the cluster's default IngressClass.
  ingressClassName: ""
  # Annotations of the Ingress.
  annotations: {}
  # Host names, such as [mqtt-dq.example.com].
  hosts: []
  # Path of each rule.
  path: /
  # Prefix, Exact or ImplementationSpecific.
  pathType: Prefix
  # TLS entries of the Ingress, each with hosts and secretName.
  tls: []

# The ServiceAccount of the pods.
serviceAccount:
  # Creates the ServiceAccount. If false, set name to an existing one.
  create: true
  # Defaults to the full name.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}
  token:
    # If set, a token for this audience is mounted at /var/run/secrets/mqtt-dq/token, for a broker's auth_data_file.
    audience: ""
    # Lifetime of that token. The kubelet replaces the file before it expires.
    expirationSeconds: 3600
rbac:
  # Allows the service to watch its ConfigMap, read its StatefulSet and create Events. Without these permissions,
  # configuration changes wait for the kubelet and removed replicas do not drain.
  create: true

# Timeout of the startup probe. Recovering a large backlog after a crash can take minutes on a slow disk.
startupTimeoutSeconds: 1800
# Timings of the startup probe. The default is {periodSeconds: 5}, with a failureThreshold that fits startupTimeoutSeconds.
startupProbe: {}
# Timings of the liveness probe. The default is {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}.
livenessProbe: {}
# Timings of the readiness probe. The default is {periodSeconds: 5, timeoutSeconds: 5}.
readinessProbe: {}

# Time to settle in-flight messages and close the store. terminationGracePeriodSeconds is this plus the drain timeout.
shutdownTimeoutSeconds: 60

# JVM options; -XX:+ExitOnOutOfMemoryError is always added. The defaults let the heap grow during heavy traffic, and return unused memory to the operating system.
jvmOptions: "-XX:MaxRAMPercentage=60 -Xms96m -XX:+UseSerialGC -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 -XX:-ShrinkHeapInSteps -Dlauncher.elastic-heap=true -XX:+IgnoreUnrecognizedVMOptions -XX:TrimNativeHeapInterval=10000"

# Container resources. A partition needs 16 KB of heap, and up to 100 KB when busy. The heap also limits the message
# size; see docs/reference/limits.md#memory
resources:
  requests:
    # CPU that the scheduler reserves. There is no CPU limit by default.
    cpu: 250m
    # Memory that the scheduler reserves.
    memory: 512Mi
  limits:
    # Memory limit. With the default jvmOptions, the heap can use 60% of it. Below 640Mi, large messages can exhaust the rest.
    memory: 768Mi

# Meets the Restricted Pod Security Standard. The user ID matches the image.
podSecurityContext:
  # Refuses to start a container as root.
  runAsNonRoot: true
  # User ID of the process.
  runAsUser: 10001
  # Group ID of the process.
  runAsGroup: 10001
  # Group that owns the volume, so that the service can write to it.
  fsGroup: 10001
  # OnRootMismatch avoids changing the owner of every file at each start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    # The seccomp profile that filters system calls.
    type: RuntimeDefault
# The container writes only to /data and /tmp.
containerSecurityContext:
  # Whether a process can gain privileges, for example through setuid.
  allowPrivilegeEscalation: false
  # Mounts the image read-only.
  readOnlyRootFilesystem: true
  capabilities:
    # Linux capabilities to drop. The service needs none.
    drop:
      - ALL

podDisruptionBudget:
  # Creates a PodDisruptionBudget.
  enabled: true
  # Maximum number of pods evicted at a time. 0 blocks node drains. Unready pods can always be evicted.
  maxUnavailable: 1

# Allows ingress only from the listed NetworkPolicy peers and between replicas. An empty list allows none;
# "namespaceSelector: {}" allows the whole cluster.
networkPolicy:
  # Creates a NetworkPolicy.
  enabled: false
  # Peers that may use the REST API and web UI.
  apiFrom: []
  # Peers that may read health and metrics.
  managementFrom: []
  # Peers that may consume message queues.
  queuesFrom: []
  # NetworkPolicy egress rules; include DNS, the brokers, all Kafka nodes and the Kubernetes API. An empty list allows all egress.
  egress: []

# For the Prometheus operator.
serviceMonitor:
  # Creates a ServiceMonitor that scrapes every replica.
  enabled: false
  # Scrape interval.
  interval: 30s
  # TLS settings of an HTTPS scrape. By default, the certificate is verified only with https.caKey.
  tlsConfig: {}
  # Labels by which your Prometheus selects it.
  labels: {}

# The alert rules of grafana/alerts.yaml, for the Prometheus operator.
prometheusRule:
  # Creates a PrometheusRule.
  enabled: false
  # Labels by which your Prometheus selects it.
  labels: {}

# grafana/dashboard.json as a ConfigMap, for the sidecar of the Grafana chart.
dashboard:
  # Creates the ConfigMap.
  enabled: false
  # Labels by which the sidecar selects it.
  labels:
    # The sidecar's default label.
    grafana_dashboard: "1"
  # Annotations of the ConfigMap, such as the sidecar's folder annotation.
  annotations: {}

# "helm test" checks that every replica is ready, accepted its configuration and has its variables and, given a login
# Secret, that the cluster is complete. With Kafka, it checks one replica, the cluster and the engine.
tests:
  # An image with sh, wget, grep, tr and base64.
  image: busybox:1.37
  # Bridges to verify end to end, each with a source topic, such as {to-cloud: devices/verify}. Requires the login Secret.
  # The outcome "acknowledged, not verified" passes.
  verify: {}
  # Bridges whose source broker must keep messages while mqtt-dq is down, each with an unused topic, such as
  # {to-cloud: mqtt-dq/verify}. Publishes 2,600 messages for each. Requires the login Secret.
  firstHop: {}
  # Whether that broker must also keep QoS 0 messages. Set it to false if your devices use only QoS 1 and 2.
  firstHopQos0: true

# Annotations of the StatefulSet or Deployment.
annotations: {}
# Annotations of the pod.
podAnnotations: {}
# Additional pod labels.
podLabels: {}
# Node selector of the pods.
nodeSelector: {}
# Replicas prefer separate nodes unless this contains a podAntiAffinity.
affinity: {}
# Tolerations of the pods.
tolerations: []
# How replicas spread over nodes and zones.
topologySpreadConstraints: []
# PriorityClass of the pods.
priorityClassName: ""
# Entries for /etc/hosts of the pods, each with ip and hostnames.
hostAliases: []
# Additional arguments, such as --logging.structured.format.console=ecs.
extraArgs: []
# Additional environment variables.
extraEnv: []
# Additional Secrets and ConfigMaps with environment variables.
extraEnvFrom: []
# Additional volumes, such as TLS files from a Secret.
extraVolumes: []
# Additional mounts. Avoid subPath: the kubelet does not update such files.
extraVolumeMounts: []
# Containers that run before the service.
initContainers: []
# Sidecar containers.
extraContainers: []
# Additional manifests, one per entry, as objects or strings. They are rendered as templates.
extraObjects: []
