# External access, probe timings and an existing claim.
ingress:
  enabled: true
  ingressClassName: nginx
  annotations: {example.com/owner: operations}
  hosts: [mqtt-dq.example.com]
  tls: [{hosts: [mqtt-dq.example.com], secretName: public-tls}]
service: {type: LoadBalancer, nodePort: 30080, loadBalancerSourceRanges: [10.0.0.0/8]}
queues:
  listener:
    enabled: true
    tls: {secretName: queues-tls, port: 8884}
    service: {type: LoadBalancer, nodePort: 31884, tlsNodePort: 31885, loadBalancerSourceRanges: [192.168.0.0/16]}
startupProbe: {periodSeconds: 20}
livenessProbe: {timeoutSeconds: 30}
readinessProbe: {initialDelaySeconds: 3}
hostAliases: [{ip: 10.1.2.3, hostnames: [broker.plant.example]}]
persistence: {existingClaim: backlog}
