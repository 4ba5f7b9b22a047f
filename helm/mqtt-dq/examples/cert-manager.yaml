# HTTPS and the listener's TLS with one certificate from cert-manager. Add these values to your own.
# The ClusterIssuer must be a private CA, because no public one issues certificates for .svc names.
https:
  secretName: mqtt-dq-tls
  caKey: ca.crt
queues:
  listener:
    enabled: true
    tls: {secretName: mqtt-dq-tls}
extraObjects:
  - apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata:
      name: '{{ include "mqtt-dq.fullname" . }}'
    spec:
      secretName: mqtt-dq-tls
      issuerRef: {kind: ClusterIssuer, name: internal-ca}
      dnsNames:
        - '{{ include "mqtt-dq.fullname" . }}.{{ .Release.Namespace }}.svc'
        - '{{ include "mqtt-dq.fullname" . }}-queues.{{ .Release.Namespace }}.svc'
        - '*.{{ include "mqtt-dq.fullname" . }}-headless.{{ .Release.Namespace }}.svc'
