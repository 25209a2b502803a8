<configuration>
  <!-- For child JVMs, whose standard output is reserved for messages to the parent. -->
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.tailrace" level="INFO"/>
  <logger name="io.debezium" level="WARN"/>
  <!-- Logs the WAL position at which Debezium resumes, which is needed to diagnose lost rows. -->
  <logger name="io.debezium.connector.postgresql.connection.WalPositionLocator" level="INFO"/>
  <logger name="io.debezium.metrics.stats.MeasurementCollector" level="ERROR"/>
  <logger name="state.change.logger" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
