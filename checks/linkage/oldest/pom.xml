<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bowline</groupId>
    <artifactId>bowline-linkage</artifactId>
    <version>2.1.0</version>
    <relativePath>../pom.xml</relativePath>
  </parent>

  <artifactId>bowline-linkage-oldest</artifactId>
  <name>Bowline linkage: the oldest libraries</name>
  <description>Links the built classes with the oldest supported libraries</description>

  <properties>
    <spring-boot.version>3.5.0</spring-boot.version>
    <spring.version>6.2.7</spring.version>
    <micrometer.version>1.15.0</micrometer.version>
    <jackson.version>3.1.0</jackson.version>
    <jackson2.version>2.19.0</jackson2.version>
    <kafka.version>3.9.2</kafka.version>
    <amqp-client.version>5.22.0</amqp-client.version>
    <rocketmq-client.version>5.2.0</rocketmq-client.version>
    <mongodb.version>5.5.2</mongodb.version>
    <lettuce.version>6.6.0.RELEASE</lettuce.version>
    <slf4j.version>1.7.36</slf4j.version>
    <logback.version>1.5.18</logback.version>
    <bowline.tests>../newest/src/test</bowline.tests>
    <!-- The module that owns these tests checks their sources. -->
    <spotless.check.skip>true</spotless.check.skip>
    <bowline.errorprone>-XepDisableAllChecks</bowline.errorprone>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>
</project>
