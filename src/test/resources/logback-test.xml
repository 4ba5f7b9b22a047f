<?xml version="1.0" encoding="UTF-8"?>
<!-- Takes precedence over the logback.xml in the embedded broker's jar, which would take over the logging of all tests. -->
<configuration>
  <include resource="org/springframework/boot/logging/logback/defaults.xml"/>
  <include resource="org/springframework/boot/logging/logback/console-appender.xml"/>

  <turboFilter class="dev.mqttdq.loop.LateWarningFilter"/>

  <root level="INFO">
    <appender-ref ref="CONSOLE"/>
  </root>

  <!-- The embedded broker stops in the background and may log an exception then. On the console, a later test would capture
       it as output of the service. -->
  <appender name="BROKER" class="ch.qos.logback.core.FileAppender">
    <file>target/service-logs/embedded-broker.log</file>
    <encoder>
      <pattern>%d %level [%thread] %logger: %message%n</pattern>
    </encoder>
  </appender>
  <logger name="com.hivemq" level="WARN" additivity="false">
    <appender-ref ref="BROKER"/>
  </logger>

  <!-- Paho logs several lines per QoS 2 message at INFO. -->
  <logger name="org.eclipse.paho" level="WARN"/>
  <logger name="migrations" level="WARN"/>
  <logger name="jetbrains.exodus" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.apache.kafka" level="ERROR"/>
</configuration>
