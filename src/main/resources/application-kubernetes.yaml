# This profile is active in a pod by itself.
spring:
  cloud:
    kubernetes:
      # Only several instances look for each other; their Service is named like the application.
      discovery:
        enabled: ${mqtt-dq.cluster.enabled:false}
        # An instance that is not ready still holds messages.
        include-not-ready-addresses: true
        primary-port-name: http
        cache-loading-timeout-seconds: 5
        catalog-services-watch:
          enabled: false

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
