replicaCount: 3
secrets: {login: mqtt-dq-login}
queues: {listener: {enabled: true}}
engine:
  type: kafka
  diskBacklog: none
  kafka:
    bootstrapServers: ["kafka-0:9093", "kafka-1:9093"]
    tls: {caSecretName: kafka-ca, clientSecretName: kafka-client}
    sasl: {secretName: kafka-user}
    properties: {connections.max.idle.ms: 3000000, client.rack: a}
