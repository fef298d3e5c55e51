<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bowline</groupId>
    <artifactId>bowline-parent</artifactId>
    <version>2.1.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>bowline-example-spring-boot-3-checks</artifactId>
  <name>Bowline example: Spring Boot, its tests on Boot 3</name>
  <description>Runs the jars of Bowline and of the reference service on Boot 3</description>

  <properties>
    <spring-boot.version>3.5.16</spring-boot.version>
    <!-- Boot's own versions of the libraries that the parent manages. -->
    <spring.version>6.2.19</spring.version>
    <micrometer.version>1.15.12</micrometer.version>
    <kafka.version>3.9.2</kafka.version>
    <jackson2.version>2.21.4</jackson2.version>
    <logback.version>1.5.34</logback.version>
    <hikari.version>6.3.3</hikari.version>
    <h2.version>2.3.232</h2.version>
    <bowline.tests>../src/test</bowline.tests>
    <!-- The module that owns these tests checks their sources. -->
    <spotless.check.skip>true</spotless.check.skip>
    <bowline.errorprone>-XepDisableAllChecks</bowline.errorprone>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-example-spring-boot</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>org.springframework.boot</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-data-jpa</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-actuator</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-security</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- EndpointRequest has another package on Boot 3. This copy of Logins hides the jar's. -->
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>logins</id>
            <phase>generate-test-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file="${project.basedir}/../src/main/java/io/bowline/examples/spring/Logins.java" todir="${project.build.directory}/logins/io/bowline/examples/spring">
                  <filterchain>
                    <replacestring from="boot.security.autoconfigure.actuate.web.servlet" to="boot.actuate.autoconfigure.security.servlet" />
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <compileSourceRoots>
                <root>${project.build.testSourceDirectory}</root>
                <root>${project.build.directory}/logins</root>
              </compileSourceRoots>
              <!-- These need Liquibase, which Boot 3 would run in every other test too. -->
              <testExcludes>
                <testExclude>**/flyway/Moving*.java</testExclude>
              </testExcludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The replicas take minutes, so only the long tier runs them on both versions of Boot. -->
      <id>comparison</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <test>ReplicasIT#*Kafka</test>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
