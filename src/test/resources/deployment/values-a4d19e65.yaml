# The default values of release a4d19e65.
enabled: true
image:
  repository: mqtt-dq
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
nameOverride: ""
fullnameOverride: ""
commonLabels: {}
nodeName: ""
replicaCount: 1
engine:
  type: disk
  name: ""
  diskBacklog: ""
  kafka:
    bootstrapServers: []
    replicationFactor: 3
    tls:
      enabled: false
      caSecretName: ""
      caKey: ca.crt
      clientSecretName: ""
      clientCertificateKey: tls.crt
      clientPrivateKeyKey: tls.key
    sasl:
      secretName: ""
      jaasConfigKey: sasl.jaas.config
      mechanism: SCRAM-SHA-512
    pluginDir: ""
    topicSettings: {}
    properties: {}
cluster:
  enabled: false
  shareGroup: ""
drain:
  enabled: true
  deadlineSeconds: 60
config: |
  defaults = v2
  local {
    server = "mosquitto:1883"
  }
  remotes {
    # cloud {
    #   server = "broker.example.com:8883"
    #   username = "site-1"
    #   password = "${EMQXDQ_CLOUD_PASSWORD}"
    #   ssl.enable = true
    # }
  }
  bridges {
    # to-cloud {
    #   remote = cloud
    #   filter_topic = "devices/#"
    #   remote_topic = "site-1/${topic}"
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
application: {}
configCheck:
  enabled: true
queues:
  listener:
    enabled: false
    port: 1884
    tls:
      secretName: ""
      port: 0
    service:
      type: ClusterIP
      annotations: {}
      externalTrafficPolicy: ""
secrets:
  login: ""
  generateLogin: false
  environment: ""
  asFiles: false
persistence:
  size: 10Gi
  storageClassName: ""
  accessModes:
    - ReadWriteOnce
  annotations: {}
service:
  type: ClusterIP
  annotations: {}
serviceAccount:
  create: true
  name: ""
  annotations: {}
  token:
    audience: ""
    expirationSeconds: 3600
rbac:
  create: true
startupTimeoutSeconds: 1800
shutdownTimeoutSeconds: 60
jvmOptions: "-XX:MaxRAMPercentage=60 -XX:+UseSerialGC -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 -XX:+IgnoreUnrecognizedVMOptions -XX:TrimNativeHeapInterval=10000"
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 768Mi
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1
networkPolicy:
  enabled: false
  apiFrom: []
  managementFrom: []
  queuesFrom: []
  egress: []
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}
tests:
  image: busybox:1.37
  verify: {}
annotations: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
affinity: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
extraArgs: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
extraContainers: []
extraObjects: []
