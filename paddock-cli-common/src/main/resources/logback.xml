<!-- Standard output belongs to the table and to JSON: log lines go to standard error. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <!-- A message can quote a server, so control characters are replaced. -->
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %replace(%msg%n%ex){'(?!\r?\n|\t)\p{Cc}', '?'}%nopex</pattern>
    </encoder>
  </appender>
  <!-- That a server that has been stopped can't be reached is said elsewhere, and once. -->
  <logger name="io.lettuce.core.protocol.ConnectionWatchdog" level="ERROR"/>
  <logger name="io.lettuce.core.cluster.topology" level="ERROR"/>
  <logger name="io.lettuce.core.RedisChannelHandler" level="ERROR"/>
  <logger name="io.lettuce.core.RedisClient" level="ERROR"/>
  <!-- The soak's own network has no hardware address, and needs none. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
