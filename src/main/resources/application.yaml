spring:
  main:
    banner-mode: "off"
    # StartReport logs the start instead.
    log-startup-info: false
  lifecycle:
    # The bridges stop after the web server, so a slow request must not use up the supervisor's grace period.
    timeout-per-shutdown-phase: 10s
  autoconfigure:
    exclude:
      # ErrorReport writes the error responses instead.
      - org.springframework.boot.webmvc.autoconfigure.error.ErrorMvcAutoConfiguration
      # These are unused, and would delay the data path.
      - org.springframework.boot.autoconfigure.aop.AopAutoConfiguration
      - org.springframework.boot.persistence.autoconfigure.PersistenceExceptionTranslationAutoConfiguration
      - org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration
      - org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration
      - org.springframework.cloud.client.CommonsClientAutoConfiguration
      - org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration
      - org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClientAutoConfiguration
      - org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClientAutoConfiguration
      - org.springframework.cloud.client.discovery.composite.reactive.ReactiveCompositeDiscoveryClientAutoConfiguration
      - org.springframework.cloud.client.discovery.simple.reactive.SimpleReactiveDiscoveryClientAutoConfiguration
      - org.springframework.cloud.client.hypermedia.CloudHypermediaAutoConfiguration
      - org.springframework.cloud.client.loadbalancer.LoadBalancerAutoConfiguration
      - org.springframework.cloud.client.loadbalancer.LoadBalancerDefaultMappingsProviderAutoConfiguration
      - org.springframework.cloud.client.loadbalancer.reactive.LoadBalancerBeanPostProcessorAutoConfiguration
      - org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerClientAutoConfiguration
      - org.springframework.cloud.client.serviceregistry.AutoServiceRegistrationAutoConfiguration
      - org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration
      - org.springframework.cloud.commons.security.ResourceServerTokenRelayAutoConfiguration
      - org.springframework.cloud.configuration.CompatibilityVerifierAutoConfiguration
  application:
    name: mqtt-dq
  config:
    # In a cluster, the ConfigMap named like the application is read as well.
    import: "optional:kubernetes:"
  cloud:
    refresh:
      # Our own binder follows each refresh; the rebinder would reset the bean in place.
      never-refreshable: dev.mqttdq.config.reload.MqttDqProperties, dev.mqttdq.config.source.ServiceProperties
    kubernetes:
      # Requests this ConfigMap by name, which needs no permission to read others.
      config:
        read-type: single
        include-profile-specific-sources: false
      secrets:
        enabled: false
      # ConfigMapWatch is the only watcher.
      reload:
        enabled: false
  # Both would read a body before authentication.
  mvc:
    formcontent:
      filter:
        enabled: false
  servlet:
    multipart:
      enabled: false

server:
  port: 8080
  # Shrinks frequently polled responses to a tenth.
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
        include: health, prometheus, info, refresh, configprops, bridges, queues, drain, integrationgraph, sbom, loggers, metrics
  endpoint:
    configprops:
      # A sanitizing function masks all values except the non-secret ones of mqtt-dq.
      show-values: when-authorized
    health:
      # The health status is public; the state of each bridge requires authentication.
      show-details: when-authorized
      show-components: when-authorized
      group:
        liveness:
          include: livenessState
        readiness:
          include: readinessState, started

logging:
  level:
    # Keeps the startup log to the few lines that an operator needs.
    org.springframework: warn
    org.apache: warn
    # These quote the bytes of an invalid request, such as a CONNECT at the wrong port, so they do not follow org.apache.
    org.apache.coyote.http11: warn
    org.apache.tomcat.util.http: warn
    # The clients log every retry. The engine reports each lasting failure once, with its remedy.
    org.apache.kafka: "off"
    # Spring Integration logs each adapter's start under these names.
    dev.mqttdq.ingress.IngressAdapter: warn
    dev.mqttdq.ingress.ListenerAdapter: warn
    # It would warn at each unauthenticated health request while the volume is full.
    org.springframework.boot.health.application.DiskSpaceHealthIndicator: error
    # The response already reports an invalid request; logging it would let any client flood the log.
    org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver: error
