<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.tailrace" level="WARN"/>
  <!-- The tests create many dead letters, and each would be logged as an error. -->
  <logger name="io.tailrace.router.flow.DeadLetterPlanner" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="console"/>
  </root>
</configuration>
