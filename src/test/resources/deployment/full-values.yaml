# Every option of the chart switched on.
image:
  tag: "1.0"
replicaCount: 3
cluster:
  enabled: true
  shareGroup: plant
  order: byBroker
config: |
  local { server = "mosquitto:1883" }
  bridges {}
  remotes {}
  queues {
    listener {
      users { worker = "${EMQXDQ_WORKER_HASH}" }
      rules = [{ allow = true, username = worker, topics = ["$queue/orders"] }]
    }
  }
queues:
  listener:
    enabled: true
    port: 8883
    tls:
      secretName: queues-tls
    service:
      type: LoadBalancer
      annotations: {example.com/balancer: internal}
      externalTrafficPolicy: Local
application:
  mqtt-dq: {cluster: {timeout_ms: 3000}}
secrets:
  login: operators
imagePullSecrets:
  - name: registry
persistence:
  storageClassName: fast
  annotations: {example.com/backup: daily}
service:
  annotations: {example.com/team: edge}
serviceAccount:
  annotations: {example.com/team: edge}
podDisruptionBudget:
  enabled: true
  maxUnavailable: 0
networkPolicy:
  enabled: true
  apiFrom:
    - namespaceSelector: {matchLabels: {team: edge}}
  queuesFrom:
    - namespaceSelector: {matchLabels: {team: workers}}
  managementFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 8883}
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
prometheusRule:
  enabled: true
  labels: {release: prometheus}
dashboard:
  enabled: true
  annotations: {grafana_folder: MQTT}
annotations: {example.com/team: edge}
podAnnotations: {example.com/log: "yes"}
podLabels: {example.com/zone: hall-1}
nodeSelector: {disk: ssd}
affinity:
  podAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 1
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector: {matchLabels: {app: mosquitto}}
tolerations:
  - {key: edge, operator: Exists}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}
priorityClassName: high
extraArgs:
  - --logging.structured.format.console=ecs
extraEnv:
  - {name: TZ, value: Europe/Berlin}
extraEnvFrom:
  - configMapRef: {name: proxies}
extraVolumes:
  - name: tls
    secret: {secretName: cloud-tls}
extraVolumeMounts:
  - {name: tls, mountPath: /tls, readOnly: true}
initContainers:
  - {name: wait, image: "busybox:1.37"}
extraContainers:
  - {name: beside, image: "busybox:1.37"}
