<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bowline</groupId>
    <artifactId>bowline-parent</artifactId>
    <version>2.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>bowline-store-jdbc</artifactId>
  <name>Bowline stores by JDBC</name>
  <description>What Bowline keeps in PostgreSQL, MariaDB, MySQL or H2</description>

  <properties>
    <bowline.forks>2</bowline.forks>
    <bowline.main-tests>contract</bowline.main-tests>
    <bowline.skip-in-main>false</bowline.skip-in-main>
    <skipITs>${bowline.skip-stores}</skipITs>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.bowline</groupId>
      <artifactId>bowline-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <!-- For JakartaTransactions. The container has it, and other services need none. -->
    <dependency>
      <groupId>jakarta.transaction</groupId>
      <artifactId>jakarta.transaction-api</artifactId>
      <version>${jakarta-transaction.version}</version>
      <scope>provided</scope>
    </dependency>
    <!-- Only for the compiler: the module jakarta.transaction requires that of CDI. -->
    <dependency>
      <groupId>jakarta.cdi</groupId>
      <artifactId>jakarta.cdi-api</artifactId>
      <version>5.0.0</version>
      <scope>provided</scope>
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
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mariadb.jdbc</groupId>
      <artifactId>mariadb-java-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.mysql</groupId>
      <artifactId>mysql-connector-j</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For the file of a durable producer. A service that has one adds H2 itself. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.alibaba</groupId>
      <artifactId>druid</artifactId>
      <version>${druid.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-jdbc</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jooq</groupId>
      <artifactId>jooq</artifactId>
      <version>${jooq.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- The compiler needs the annotations of jOOQ's classes. -->
    <dependency>
      <groupId>jakarta.xml.bind</groupId>
      <artifactId>jakarta.xml.bind-api</artifactId>
      <version>${xml-bind.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mybatis</groupId>
      <artifactId>mybatis</artifactId>
      <version>${mybatis.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.liquibase</groupId>
      <artifactId>liquibase-core</artifactId>
      <version>${liquibase.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.agroal</groupId>
      <artifactId>agroal-pool</artifactId>
      <version>${agroal.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.agroal</groupId>
      <artifactId>agroal-narayana</artifactId>
      <version>${agroal.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jboss.narayana.jta</groupId>
      <artifactId>narayana-jta</artifactId>
      <version>${narayana.version}</version>
      <scope>test</scope>
      <exclusions>
        <!-- The former group of CDI, whose jars have the same modules. -->
        <exclusion>
          <groupId>jakarta.enterprise</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.jboss.logging</groupId>
      <artifactId>jboss-logging</artifactId>
      <version>${jboss-logging.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <executions>
          <execution>
            <id>forwarders</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>src/build/Forwarders.java</argument>
                <argument>${project.build.directory}/generated-sources/forwarders</argument>
                <argument>${maven.compiler.release}</argument>
              </arguments>
              <sourceRoot>${project.build.directory}/generated-sources/forwarders</sourceRoot>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The locations for Flyway. bowline/flyway must have exactly its two migrations, which are in
             users' histories: Flyway refuses to start if a migration was applied that it does not have.
             bowline/tables has a callback instead. That is in __root, since Spring Modulith looks only
             there, and Flyway searches all folders. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>flyway</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="generated" value="${project.build.directory}/flyway"/>
                <property name="packaged" value="${project.build.outputDirectory}/bowline"/>
                <delete dir="${generated}"/>

                <property name="flyway" value="${generated}/flyway"/>
                <concat destfile="${flyway}/postgresql/R__bowline.sql" encoding="UTF-8">
                  <filelist dir="src/main/resources/bowline" files="schema-postgresql.sql,retry-postgresql.sql,scheduled-postgresql.sql"/>
                </concat>
                <concat destfile="${flyway}/mysql/R__bowline.sql" encoding="UTF-8">
                  <filelist dir="src/main/resources/bowline" files="schema-mysql.sql,retry-mysql.sql,scheduled-mysql.sql"/>
                </concat>
                <replace file="${flyway}/mysql/R__bowline.sql" token=") character set utf8mb4;" value=") engine=InnoDB character set utf8mb4;" encoding="UTF-8"/>
                <echo file="${flyway}/postgresql/R__bowline_resend.sql">-- R__bowline.sql has all tables. Flyway refuses to start if this applied migration is gone.&#10;</echo>
                <copy file="${flyway}/postgresql/R__bowline_resend.sql" todir="${flyway}/mysql"/>
                <copy todir="${flyway}/mysql">
                  <fileset dir="src/main/flyway" includes="afterMigrateError__*"/>
                </copy>
                <copy todir="${flyway}/mariadb">
                  <fileset dir="${flyway}/mysql"/>
                </copy>

                <property name="tables" value="${generated}/tables"/>
                <concat destfile="${tables}/postgresql/__root/beforeMigrate__bowline.sql" encoding="UTF-8">
                  <file file="src/main/flyway/postgresql-begin.sql"/>
                  <file file="${flyway}/postgresql/R__bowline.sql"/>
                  <file file="src/main/flyway/postgresql-end.sql"/>
                </concat>
                <concat destfile="${tables}/mysql/__root/beforeMigrate__bowline.sql" encoding="UTF-8">
                  <file file="src/main/flyway/mysql-begin.sql"/>
                  <file file="${flyway}/mysql/R__bowline.sql"/>
                  <file file="src/main/flyway/mysql-end.sql"/>
                </concat>
                <copy todir="${tables}/mariadb">
                  <fileset dir="${tables}/mysql"/>
                </copy>

                <copy file="src/main/resources/bowline/vacuum-postgresql.sql" tofile="${flyway}/postgresql/afterMigrate__bowline.sql"/>
                <copy file="${flyway}/postgresql/afterMigrate__bowline.sql" todir="${tables}/postgresql/__root"/>

                <!-- Only what differs: a newer file makes a new jar, and its users would be compiled again. -->
                <copy todir="${packaged}" overwrite="true">
                  <fileset dir="${generated}">
                    <different targetdir="${packaged}"/>
                  </fileset>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
