# The default values of release 8abb615a.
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
defaults: ""
config: |
  defaults = v2
  local {
    server = "mosquitto:1883"
  }
  remotes {
  }
  bridges {
  }
application: {}
configCheck:
  enabled: true
queues:
  listener:
    enabled: false
    port: 1884
    passwordFile:
      secretName: ""
      existingClaim: ""
      key: passwords
    tls:
      secretName: ""
      port: 0
    service:
      type: ClusterIP
      annotations: {}
      externalTrafficPolicy: ""
      nodePort: 0
      tlsNodePort: 0
      loadBalancerSourceRanges: []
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
  existingClaim: ""
service:
  type: ClusterIP
  annotations: {}
  nodePort: 0
  loadBalancerSourceRanges: []
https:
  secretName: ""
  caKey: ""
ingress:
  enabled: false
  ingressClassName: ""
  annotations: {}
  hosts: []
  path: /
  pathType: Prefix
  tls: []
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
startupProbe: {}
livenessProbe: {}
readinessProbe: {}
shutdownTimeoutSeconds: 60
jvmOptions: "-XX:MaxRAMPercentage=60 -Xms96m -XX:+UseSerialGC -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 -XX:+IgnoreUnrecognizedVMOptions -XX:TrimNativeHeapInterval=10000"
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
  tlsConfig: {}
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
  firstHop: {}
  firstHopQos0: true
annotations: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
affinity: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
hostAliases: []
extraArgs: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
extraContainers: []
extraObjects: []
