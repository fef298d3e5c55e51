<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- What the clients say of lost connections is said by Bowline too: theirs is for bowline.verbose. -->
<configuration>
  <appender name="ERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%d{HH:mm:ss} %-5level %logger{20} - %msg%n${bowline.trace:-%nopex}</pattern>
    </encoder>
  </appender>
  <logger name="io.bowline" level="${bowline.log:-WARN}" />
  <logger name="io.bowline.changes" level="INFO" />
  <!-- The commands print these warnings themselves. -->
  <logger name="io.bowline.replay.engine.OtherGroups" level="ERROR" />
  <logger name="io.bowline.warnings.failed-send" level="ERROR" />
  <!-- MongoDB's driver only logs that it ignores an option of an address. -->
  <logger name="org.mongodb.driver.uri" level="WARN" />
  <root level="${bowline.log:-OFF}">
    <appender-ref ref="ERR" />
  </root>
</configuration>
