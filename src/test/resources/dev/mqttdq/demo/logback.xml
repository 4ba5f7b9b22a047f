<?xml version="1.0" encoding="UTF-8"?>
<!-- The demo's logging. It must name no test class, because the profile "demo" does not compile the tests. -->
<configuration>
  <include resource="org/springframework/boot/logging/logback/defaults.xml"/>
  <include resource="org/springframework/boot/logging/logback/console-appender.xml"/>

  <root level="INFO">
    <appender-ref ref="CONSOLE"/>
  </root>

  <!-- The embedded brokers and the clients are not what the demo shows. -->
  <logger name="com.hivemq" level="ERROR"/>
  <logger name="migrations" level="WARN"/>
  <logger name="jetbrains.exodus" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.eclipse.paho" level="WARN"/>
  <logger name="org.apache.kafka" level="ERROR"/>
</configuration>
