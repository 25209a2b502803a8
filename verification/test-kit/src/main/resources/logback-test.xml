<configuration>
  <!-- Shared by the tests of all modules: INFO for Tailrace, WARN for libraries. -->
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.tailrace" level="INFO"/>
  <logger name="io.tailrace.localservers" level="WARN"/>
  <!-- The embedded broker is verbose when tests stop and start it. -->
  <logger name="kafka" level="ERROR"/>
  <logger name="org.apache.kafka" level="ERROR"/>
  <logger name="state.change.logger" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
