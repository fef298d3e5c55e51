<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bowline</groupId>
    <artifactId>bowline-parent</artifactId>
    <version>2.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>bowline-transport-memory</artifactId>
  <name>Bowline transport in memory</name>
  <description>memory:// addresses: a broker and stores within one process, for tests</description>

  <dependencies>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>
</project>
