<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bowline</groupId>
    <artifactId>bowline-parent</artifactId>
    <version>2.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>bowline-codec-kafka</artifactId>
  <name>Bowline codec for Kafka's serializers</name>
  <description>Kafka's serializers and deserializers as codecs, on any broker</description>

  <properties>
    <!-- The newest release of which the build could download all serializers. -->
    <apicurio.version>3.1.7</apicurio.version>
    <apicurio.avro>apicurio-registry-avro-serde-kafka</apicurio.avro>
    <apicurio.protobuf>apicurio-registry-protobuf-serde-kafka</apicurio.protobuf>
    <apicurio-registry.version>3.3.3</apicurio-registry.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-transport-kafka</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>${apicurio.avro}</artifactId>
      <version>${apicurio.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>${apicurio.protobuf}</artifactId>
      <version>${apicurio.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <!-- No module-info: kafka-clients declares no module name. -->
              <Automatic-Module-Name>io.bowline.codec.kafka</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Many services still have these serializers, which throw other exceptions. The long tier tests them. -->
      <id>apicurio-2</id>
      <properties>
        <apicurio.version>2.6.13.Final</apicurio.version>
        <apicurio.avro>apicurio-registry-serdes-avro-serde</apicurio.avro>
        <apicurio.protobuf>apicurio-registry-serdes-protobuf-serde</apicurio.protobuf>
      </properties>
    </profile>
    <profile>
      <!-- Apicurio's registry is a large download, so only the long tier has it. -->
      <id>long</id>
      <activation>
        <property>
          <name>bowline.long</name>
          <value>true</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>registry</id>
                <goals>
                  <goal>unpack</goal>
                </goals>
                <phase>pre-integration-test</phase>
                <configuration>
                  <artifactItems>
                    <artifactItem>
                      <groupId>io.apicurio</groupId>
                      <artifactId>apicurio-registry-app</artifactId>
                      <version>${apicurio-registry.version}</version>
                      <type>tar.gz</type>
                      <classifier>all</classifier>
                    </artifactItem>
                  </artifactItems>
                  <outputDirectory>${project.build.directory}/registry</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
