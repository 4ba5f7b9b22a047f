spring:
  main:
    banner-mode: "off"
    # We have our own.
    log-startup-info: false
  autoconfigure:
    # As for the answer to what is refused.
    exclude: org.springframework.boot.webmvc.autoconfigure.error.ErrorMvcAutoConfiguration
  application:
    # Also the name of the Service by which several instances find each other.
    name: mqtt-dq
  config:
    # In a cluster, the ConfigMap named like the application is read as well.
    import: "optional:kubernetes:"
  cloud:
    refresh:
      # Our own binder follows each refresh; the rebinder would reset the bean in place.
      never-refreshable: dev.mqttdq.config.reload.MqttDqProperties
    kubernetes:
      # Asks for this one by its name, so that the right to read others is not needed.
      config:
        read-type: single
        include-profile-specific-sources: false
      secrets:
        enabled: false
      # ConfigMapWatch is the only watcher.
      reload:
        enabled: false
      discovery:
        enabled: false
    # Peers that are missing are no reason to restart this instance; the status API names them.
    discovery:
      client:
        health-indicator:
          enabled: false
        composite-indicator:
          enabled: false
  # Both would read a body before anybody looks at the login.
  mvc:
    formcontent:
      filter:
        enabled: false
  servlet:
    multipart:
      enabled: false

server:
  port: 8080
  # Of what is asked for again and again, a tenth is left.
  compression:
    enabled: true
  tomcat:
    # Limits per port. One request per connection, so that a client cannot accumulate unread responses.
    max-keep-alive-requests: 1
    max-connections: 1000
    # Connections can arrive faster than they are accepted, and the next one may be a health probe.
    accept-count: 1000
    threads:
      max: 60

management:
  server:
    port: 8081
  endpoints:
    web:
      exposure:
        include: health, prometheus, info, refresh, configprops, bridges, drain, integrationgraph, sbom
  endpoint:
    configprops:
      # A sanitizing function masks all values except the non-secret ones of mqtt-dq.
      show-values: when-authorized
    health:
      # Anybody may ask whether the service lives; the state of each bridge is for those who can log in.
      show-details: when-authorized
      show-components: when-authorized
      group:
        liveness:
          include: livenessState
        readiness:
          include: readinessState, started

  metrics:
    enable:
      # Spring Integration's own timers would add a series for each partition and each rebuild.
      spring.integration: false

logging:
  level:
    # Of a start, the log says what an operator needs, in a few lines.
    org.springframework: warn
    org.apache: warn
    # The clients log every retry. The engine reports each lasting failure once, with its remedy.
    org.apache.kafka: "off"
    # Spring Integration's name for its start.
    dev.mqttdq.ingress.IngressAdapter: warn
    # What is wrong with a request, its sender is told; anybody could fill the log with it.
    org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver: error
