# This profile is active in a pod by itself.
# Both would read this Pod at each request, which the chart's Role forbids, and log the refusal.
management:
  health:
    kubernetes:
      enabled: false
  info:
    kubernetes:
      enabled: false

logging:
  level:
    # Why ConfigMaps cannot be watched is logged by us, once; that a watch was lost, by the one who restores it.
    io.fabric8.kubernetes.client.informers.impl.cache.Reflector: "off"
