<configuration>
  <!-- Injected faults cause many errors, so the log goes to a file for diagnosing failed tests. -->
  <appender name="file" class="ch.qos.logback.core.FileAppender">
    <!-- Forks that shared a file would overwrite each other's lines. -->
    <file>target/system-tests-${test.fork:-1}.log</file>
    <append>false</append>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n%rEx{12}</pattern>
    </encoder>
  </appender>
  <logger name="io.tailrace" level="INFO"/>
  <logger name="kafka" level="OFF"/>
  <!-- Each client warns twice a second while the broker is down. -->
  <logger name="org.apache.kafka.clients.NetworkClient" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="file"/>
  </root>
</configuration>
