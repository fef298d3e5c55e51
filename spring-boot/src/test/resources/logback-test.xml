<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{36} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Tests check that no level shows a secret. -->
  <logger name="io.bowline" level="DEBUG"/>
  <root level="INFO">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
