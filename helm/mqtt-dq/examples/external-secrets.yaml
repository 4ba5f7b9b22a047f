# A broker password from the External Secrets Operator. Add these values to your own.
secrets:
  environment: mqtt-dq-environment
  # The operator creates the Secret after the pods may have started. Only files are read again.
  asFiles: true
extraObjects:
  - apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata:
      name: '{{ include "mqtt-dq.fullname" . }}'
    spec:
      refreshInterval: 1h
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      target: {name: mqtt-dq-environment}
      data:
        - secretKey: EMQXDQ_CLOUD_PASSWORD
          remoteRef: {key: mqtt-dq/cloud, property: password}
