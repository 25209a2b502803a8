<configuration>
  <!-- Standard output is reserved for results. -->
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n%rEx{12}</pattern>
    </encoder>
  </appender>

  <logger name="kafka" level="ERROR"/>
  <!-- Logs a harmless error when a batch overtakes the first batch of its transaction. The producer resends in order. -->
  <logger name="kafka.server.ReplicaManager" level="OFF"/>
  <logger name="org.apache.kafka" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
