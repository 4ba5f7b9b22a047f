# The default values of release 9966f4f.
image:
  repository: mqtt-dq
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
nameOverride: ""
fullnameOverride: ""
replicaCount: 1
cluster:
  enabled: false
  shareGroup: ""
drain:
  enabled: true
  command: [java, -Xmx32m, "-XX:TieredStopAtLevel=1", -jar, mqtt-dq.jar]
  deadlineSeconds: 60
config: |
  local {
    server = "mosquitto:1883"
  }
  remotes {
  }
  bridges {
  }
application: {}
queues:
  listener:
    enabled: false
    port: 1884
    tls:
      secretName: ""
    service:
      type: ClusterIP
      annotations: {}
      externalTrafficPolicy: ""
      perReplica: false
secrets:
  login: ""
  generateLogin: false
  environment: ""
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
rbac:
  create: true
startupTimeoutSeconds: 1800
shutdownTimeoutSeconds: 60
jvmOptions: "-XX:MaxRAMPercentage=60"
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 512Mi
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
