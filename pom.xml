<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.bowline</groupId>
  <artifactId>bowline-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Bowline</name>
  <description>Reliable messaging for Java on Kafka, RabbitMQ and RocketMQ</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- Set when publishing: -Dbowline.url=…, -Dbowline.scm=… and -Dbowline.developer=… -->
  <url>${bowline.url}</url>
  <developers>
    <developer>
      <name>${bowline.developer}</name>
      <url>${bowline.url}</url>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:${bowline.scm}</connection>
    <url>${bowline.scm}</url>
  </scm>

  <modules>
    <module>bom</module>
    <module>core</module>
    <module>servers/kafka</module>
    <module>servers/rocketmq</module>
    <module>servers/zookeeper</module>
    <module>transport-memory</module>
    <module>testkit</module>
    <!-- Several are built at a time: those whose tests take longest come first. -->
    <module>transport-kafka</module>
    <module>transport-rabbitmq</module>
    <module>transport-rocketmq</module>
    <module>store-jdbc</module>
    <module>codec-jackson</module>
    <module>store-redis</module>
    <module>store-zookeeper</module>
    <module>spring-boot</module>
    <module>cli</module>
  </modules>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- true: the long tier: tests with the tag "long" too, and full counts: CONTRIBUTING.md. -->
    <bowline.long>false</bowline.long>
    <bowline.excluded>long</bowline.excluded>
    <!-- How many times the usual limit a test waits for what must happen; raise it on a slow machine. -->
    <bowline.patience>1</bowline.patience>
    <!-- Ends a test method that hangs; each wait in it ends long before. -->
    <bowline.hang>10 m</bowline.hang>
    <!-- Most test JVMs end before the optimizing compiler has paid for itself. -->
    <bowline.jvm>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m</bowline.jvm>
    <!-- The same for unit tests; in the long tier their property tests are worth compiling. -->
    <bowline.unit-jvm>${bowline.jvm}</bowline.unit-jvm>
    <!-- The folder of class archives for JVMs that tests start; they pay only in the long tier. -->
    <bowline.archives />
    <!-- More options of Error Prone, for one module. -->
    <bowline.errorprone />
    <!-- Error Prone's checks for libraries and annotations that Bowline does not use: Android, AutoValue, Dagger, Error Prone's own,
         Flogger, Guava, Guice, Joda, JUnit 3 and 4, Mockito, Protocol Buffers, RxJava, Truth. They took a quarter of the compile time. -->
    <bowline.errorprone-unused>
      -Xep:ASTHelpersSuggestions:OFF -Xep:AndroidInjectionBeforeSuper:OFF -Xep:AnnotateFormatMethod:OFF
      -Xep:AssistedInjectAndInjectOnSameConstructor:OFF -Xep:AsyncCallableReturnsNull:OFF -Xep:AsyncFunctionReturnsNull:OFF
      -Xep:AutoValueBoxedValues:OFF -Xep:AutoValueBuilderDefaultsInConstructor:OFF -Xep:AutoValueConstructorOrderChecker:OFF
      -Xep:AutoValueFinalMethods:OFF -Xep:AutoValueImmutableFields:OFF -Xep:AutoValueSubclassLeaked:OFF -Xep:BugPatternNaming:OFF
      -Xep:BundleDeserializationCast:OFF -Xep:CacheLoaderNull:OFF -Xep:ChainedAssertionLosesContext:OFF -Xep:CheckNotNullMultipleTimes:OFF
      -Xep:CloseableProvides:OFF -Xep:CompatibleWithAnnotationMisuse:OFF -Xep:CompileTimeConstant:OFF -Xep:DaggerProvidesNull:OFF
      -Xep:DirectInvocationOnMock:OFF -Xep:DoNotCallSuggester:OFF -Xep:DoNotMock:OFF -Xep:DoNotMockAutoValue:OFF
      -Xep:EmptySetMultibindingContributions:OFF -Xep:ExpensiveLenientFormatString:OFF -Xep:ExtendingJUnitAssert:OFF
      -Xep:FloatingPointAssertionWithinEpsilon:OFF -Xep:FloggerArgumentToString:OFF -Xep:FloggerFormatString:OFF -Xep:FloggerLogString:OFF
      -Xep:FloggerLogVarargs:OFF -Xep:FloggerPerWithoutRateLimit:OFF -Xep:FloggerSplitLogStatement:OFF -Xep:FloggerStringConcatenation:OFF
      -Xep:ForOverride:OFF -Xep:FormatStringAnnotation:OFF -Xep:FragmentInjection:OFF -Xep:FragmentNotInstantiable:OFF -Xep:FutureTransformAsync:OFF
      -Xep:FuturesGetCheckedIllegalExceptionType:OFF -Xep:FuzzyEqualsShouldNotBeUsedInEqualsMethod:OFF -Xep:GuardedBy:OFF
      -Xep:GuiceAssistedInjectScoping:OFF -Xep:GuiceAssistedParameters:OFF -Xep:GuiceInjectOnFinalField:OFF -Xep:GuiceNestedCombine:OFF
      -Xep:IgnoredPureGetter:OFF -Xep:Immutable:OFF -Xep:IncompatibleArgumentType:OFF -Xep:IncompatibleModifiers:OFF
      -Xep:InjectInvalidTargetingOnScopingAnnotation:OFF -Xep:InjectMoreThanOneScopeAnnotationOnClass:OFF -Xep:InjectOnBugCheckers:OFF
      -Xep:InjectOnConstructorOfAbstractClass:OFF -Xep:InjectOnMemberAndConstructor:OFF -Xep:InjectScopeAnnotationOnInterfaceOrAbstractClass:OFF
      -Xep:InjectedConstructorAnnotations:OFF -Xep:InlineMeInliner:OFF -Xep:InlineMeSuggester:OFF -Xep:InlineMeValidator:OFF
      -Xep:IsLoggableTagLength:OFF -Xep:JUnit3FloatingPointComparisonWithoutDelta:OFF -Xep:JUnit3TestNotRun:OFF
      -Xep:JUnit4ClassAnnotationNonStatic:OFF -Xep:JUnit4ClassUsedInJUnit3:OFF -Xep:JUnit4EmptyMethods:OFF -Xep:JUnit4SetUpNotRun:OFF
      -Xep:JUnit4TearDownNotRun:OFF -Xep:JUnit4TestNotRun:OFF -Xep:JUnit4TestsNotRunWithinEnclosed:OFF -Xep:JUnitAmbiguousTestClass:OFF
      -Xep:JUnitParameterMethodNotFound:OFF -Xep:JavaxInjectOnAbstractMethod:OFF -Xep:JavaxInjectOnFinalField:OFF -Xep:JodaConstructors:OFF
      -Xep:JodaDateTimeConstants:OFF -Xep:JodaDurationWithMillis:OFF -Xep:JodaInstantWithMillis:OFF -Xep:JodaNewPeriod:OFF -Xep:JodaPlusMinusLong:OFF
      -Xep:JodaTimeConverterManager:OFF -Xep:JodaToSelf:OFF -Xep:JodaWithDurationAddedLong:OFF -Xep:LenientFormatStringValidation:OFF
      -Xep:LiteByteStringUtf8:OFF -Xep:LiteEnumValueOf:OFF -Xep:LiteProtoToString:OFF -Xep:MemoizeConstantVisitorStateLookups:OFF
      -Xep:MisformattedTestData:OFF -Xep:MislabeledAndroidString:OFF -Xep:MisplacedScopeAnnotations:OFF -Xep:MissingRefasterAnnotation:OFF
      -Xep:MissingSuperCall:OFF -Xep:MissingTestCall:OFF -Xep:MixedDescriptors:OFF -Xep:MockIllegalThrows:OFF -Xep:MockNotUsedInProduction:OFF
      -Xep:MockitoUsage:OFF -Xep:MoreThanOneInjectableConstructor:OFF -Xep:MultimapKeys:OFF -Xep:MustBeClosedChecker:OFF
      -Xep:NoCanIgnoreReturnValueOnClasses:OFF -Xep:NonFinalCompileTimeConstant:OFF -Xep:OutlineNone:OFF
      -Xep:OverlappingQualifierAndScopeAnnotation:OFF -Xep:OverridesGuiceInjectableMethod:OFF -Xep:OverridesJavaxInjectableMethod:OFF
      -Xep:ParametersButNotParameterized:OFF -Xep:ParcelableCreator:OFF -Xep:PreconditionsCheckNotNullRepeated:OFF
      -Xep:PreconditionsInvalidPlaceholder:OFF -Xep:PreferInstanceofOverGetKind:OFF -Xep:PrivateSecurityContractProtoAccess:OFF
      -Xep:ProtoBuilderReturnValueIgnored:OFF -Xep:ProtoDurationGetSecondsGetNano:OFF -Xep:ProtoStringFieldReferenceEquality:OFF
      -Xep:ProtoTimestampGetSecondsGetNano:OFF -Xep:ProtoTruthMixedDescriptors:OFF -Xep:ProtocolBufferOrdinal:OFF
      -Xep:ProvidesMethodOutsideOfModule:OFF -Xep:QualifierOrScopeOnInjectMethod:OFF -Xep:RectIntersectReturnValueIgnored:OFF
      -Xep:RedundantSetterCall:OFF -Xep:RequiredModifiers:OFF -Xep:RestrictedApi:OFF -Xep:RobolectricShadowDirectlyOn:OFF -Xep:RuleNotRun:OFF
      -Xep:RxReturnValueIgnored:OFF -Xep:SetUnrecognized:OFF -Xep:ShouldHaveEvenArgs:OFF -Xep:StaticMockMember:OFF -Xep:SwigMemoryLeak:OFF
      -Xep:TestParametersNotInitialized:OFF -Xep:TheoryButNoTheories:OFF -Xep:ThrowIfUncheckedKnownChecked:OFF -Xep:ThrowIfUncheckedKnownUnchecked:OFF
      -Xep:TreeToString:OFF -Xep:TruthAssertExpected:OFF -Xep:TruthConstantAsserts:OFF -Xep:TruthGetOrDefault:OFF -Xep:TruthIncompatibleType:OFF
      -Xep:TypeEquals:OFF -Xep:UnnecessaryCheckNotNull:OFF -Xep:UnnecessaryMethodInvocationMatcher:OFF -Xep:UnnecessaryQualifier:OFF -Xep:UseBinds:OFF
      -Xep:WakelockReleasedDangerously:OFF -Xep:WithSignatureDiscouraged:OFF -Xep:WrongOneof:OFF
    </bowline.errorprone-unused>
    <bowline.url>https://example.org/bowline</bowline.url>
    <bowline.scm>https://example.org/bowline.git</bowline.scm>
    <bowline.developer>The Bowline developers</bowline.developer>
    <!-- Where a module's tests are: those of some are run by its module "checks". -->
    <bowline.tests>src/test</bowline.tests>
    <!-- JVMs for a module's integration tests. Each starts servers of its own, so more pay only where tests wait long. -->
    <bowline.forks>1</bowline.forks>
    <!-- RocketMQ's client writes a stack trace to the home folder for each failed attempt to send. -->
    <rocketmq.log.level>off</rocketmq.log.level>
    <project.build.outputTimestamp>2026-11-21T00:00:00Z</project.build.outputTimestamp>

    <kafka.version>4.4.0</kafka.version>
    <amqp-client.version>5.37.0</amqp-client.version>
    <rocketmq-client.version>5.2.0</rocketmq-client.version>
    <rocketmq-server.version>5.5.0</rocketmq-server.version>
    <!-- That of RabbitMQ's client: RocketMQ's admin works with it too, and a service may have both. -->
    <netty.version>4.2.18.Final</netty.version>
    <lettuce.version>7.7.0.RELEASE</lettuce.version>
    <curator.version>5.9.0</curator.version>
    <!-- Not every repository has the parent of 3.9.6. -->
    <zookeeper.version>3.9.5</zookeeper.version>
    <postgresql.version>42.7.14</postgresql.version>
    <mariadb-client.version>4.0.0</mariadb-client.version>
    <mysql-client.version>9.7.0</mysql-client.version>
    <!-- Not 2.5: after a kill its 2.5.250 and 2.5.252 forget the last commit. -->
    <h2.version>2.4.240</h2.version>
    <hikari.version>7.1.0</hikari.version>
    <spring.version>7.0.7</spring.version>
    <jackson.version>3.1.8</jackson.version>
    <jackson2.version>2.22.4</jackson2.version>
    <rabbitmq-http.version>5.4.0</rabbitmq-http.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.6</logback.version>
    <jspecify.version>1.0.1</jspecify.version>
    <micrometer.version>1.17.2</micrometer.version>
    <micrometer-tracing.version>1.7.2</micrometer-tracing.version>
    <junit.version>6.1.3</junit.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <archunit.version>1.5.0</archunit.version>
    <javaparser.version>3.28.2</javaparser.version>
    <!-- The last Error Prone and google-java-format that run on JDK 17. -->
    <errorprone.version>2.42.0</errorprone.version>
    <google-java-format.version>1.28.0</google-java-format.version>
    <nullaway.version>0.14.3</nullaway.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.bowline</groupId>
        <artifactId>bowline-bom</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers-bom</artifactId>
        <version>${testcontainers.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-core</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-registry-prometheus</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-tracing-bridge-otel</artifactId>
        <version>${micrometer-tracing.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>kafka-clients</artifactId>
        <version>${kafka.version}</version>
      </dependency>
      <dependency>
        <groupId>com.rabbitmq</groupId>
        <artifactId>amqp-client</artifactId>
        <version>${amqp-client.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.rocketmq</groupId>
        <artifactId>rocketmq-client-java</artifactId>
        <version>${rocketmq-client.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.rocketmq</groupId>
        <artifactId>rocketmq-tools</artifactId>
        <version>${rocketmq-server.version}</version>
      </dependency>
      <dependency>
        <groupId>io.lettuce</groupId>
        <artifactId>lettuce-core</artifactId>
        <version>${lettuce.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-framework</artifactId>
        <version>${curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper</artifactId>
        <version>${zookeeper.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
      </dependency>
      <dependency>
        <groupId>org.mariadb.jdbc</groupId>
        <artifactId>mariadb-java-client</artifactId>
        <version>${mariadb-client.version}</version>
      </dependency>
      <dependency>
        <groupId>com.mysql</groupId>
        <artifactId>mysql-connector-j</artifactId>
        <version>${mysql-client.version}</version>
        <exclusions>
          <!-- for the X protocol alone -->
          <exclusion>
            <groupId>com.google.protobuf</groupId>
            <artifactId>protobuf-java</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.h2database</groupId>
        <artifactId>h2</artifactId>
        <version>${h2.version}</version>
      </dependency>
      <dependency>
        <groupId>com.zaxxer</groupId>
        <artifactId>HikariCP</artifactId>
        <version>${hikari.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework</groupId>
        <artifactId>spring-jdbc</artifactId>
        <version>${spring.version}</version>
      </dependency>
      <dependency>
        <groupId>com.rabbitmq</groupId>
        <artifactId>http-client</artifactId>
        <version>${rabbitmq-http.version}</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson2.version}</version>
      </dependency>
      <dependency>
        <groupId>tools.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.javaparser</groupId>
        <artifactId>javaparser-core</artifactId>
        <version>${javaparser.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <testSourceDirectory>${project.basedir}/${bowline.tests}/java</testSourceDirectory>
    <testResources>
      <testResource>
        <directory>${project.basedir}/${bowline.tests}/resources</directory>
      </testResource>
    </testResources>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Xlint:all,-processing,-classfile</arg>
              <arg>-Xdoclint:all,-missing</arg>
              <arg>-Werror</arg>
              <arg>-XDcompilePolicy=simple</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/generated-sources/.* -Xep:NullAway:ERROR -Xep:ArrayRecordComponent:OFF ${bowline.errorprone-unused} ${bowline.errorprone} -XepOpt:NullAway:OnlyNullMarked=true</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_core</artifactId>
                <version>${errorprone.version}</version>
              </path>
              <path>
                <groupId>com.uber.nullaway</groupId>
                <artifactId>nullaway</artifactId>
                <version>${nullaway.version}</version>
              </path>
            </annotationProcessorPaths>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.6.1</version>
          <configuration>
            <trimStackTrace>false</trimStackTrace>
            <argLine>${bowline.unit-jvm}</argLine>
            <systemPropertyVariables>
              <bowline.root>${maven.multiModuleProjectDirectory}</bowline.root>
              <bowline.long>${bowline.long}</bowline.long>
              <bowline.patience>${bowline.patience}</bowline.patience>
            </systemPropertyVariables>
            <excludedGroups>${bowline.excluded}</excludedGroups>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.timeout.testable.method.default = ${bowline.hang}
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.6.1</version>
          <configuration>
            <trimStackTrace>false</trimStackTrace>
            <argLine>${bowline.jvm}</argLine>
            <forkCount>${bowline.forks}</forkCount>
            <systemPropertyVariables>
              <bowline.root>${maven.multiModuleProjectDirectory}</bowline.root>
              <bowline.archives>${bowline.archives}</bowline.archives>
              <rocketmq.log.level>${rocketmq.log.level}</rocketmq.log.level>
              <h2.bindAddress>127.0.0.1</h2.bindAddress>
              <bowline.long>${bowline.long}</bowline.long>
              <bowline.patience>${bowline.patience}</bowline.patience>
            </systemPropertyVariables>
            <excludedGroups>${bowline.excluded}</excludedGroups>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.timeout.testable.method.default = ${bowline.hang}
              </configurationParameters>
            </properties>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <skipIfEmpty>true</skipIfEmpty>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.11.0</version>
          <configuration>
            <java>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
                <reflowLongStrings>true</reflowLongStrings>
              </googleJavaFormat>
              <removeUnusedImports />
              <licenseHeader>
                <content>// SPDX-License-Identifier: Apache-2.0
</content>
              </licenseHeader>
            </java>
          </configuration>
          <executions>
            <execution>
              <phase>validate</phase>
              <goals>
                <goal>check</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Runs the tests with another version of a client than they were compiled with. -->
      <id>client</id>
      <activation>
        <property>
          <name>client.version</name>
        </property>
      </activation>
      <properties>
        <client>${client.group}:${client.artifact}</client>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <configuration>
                <classpathDependencyExcludes>
                  <classpathDependencyExclude>${client}</classpathDependencyExclude>
                </classpathDependencyExcludes>
                <additionalClasspathDependencies>
                  <additionalClasspathDependency>
                    <groupId>${client.group}</groupId>
                    <artifactId>${client.artifact}</artifactId>
                    <version>${client.version}</version>
                  </additionalClasspathDependency>
                </additionalClasspathDependencies>
              </configuration>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-failsafe-plugin</artifactId>
              <configuration>
                <classpathDependencyExcludes>
                  <classpathDependencyExclude>${client}</classpathDependencyExclude>
                </classpathDependencyExcludes>
                <additionalClasspathDependencies>
                  <additionalClasspathDependency>
                    <groupId>${client.group}</groupId>
                    <artifactId>${client.artifact}</artifactId>
                    <version>${client.version}</version>
                  </additionalClasspathDependency>
                </additionalClasspathDependencies>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- What is built to be tested, and nothing that users need. -->
      <id>tests</id>
      <activation>
        <property>
          <name>!skipTests</name>
        </property>
      </activation>
      <modules>
        <module>spring-boot/boot-4</module>
        <module>examples/spring-boot</module>
        <module>examples</module>
        <module>benchmarks</module>
        <module>benchmarks/outboxes</module>
        <module>benchmarks/parallel-consumer</module>
        <module>conventions</module>
        <module>compatibility</module>
      </modules>
    </profile>
    <profile>
      <!-- mvn install -DskipTests: what users need, with sources, Javadoc and poms that stand alone. -->
      <id>artifacts</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.4.0</version>
            <executions>
              <execution>
                <id>sources</id>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <quiet>true</quiet>
                  <doclint>all,-missing</doclint>
                  <detectJavaApiLink>false</detectJavaApiLink>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
            <version>1.7.3</version>
            <executions>
              <execution>
                <id>flatten</id>
                <phase>process-resources</phase>
                <goals>
                  <goal>flatten</goal>
                </goals>
                <configuration>
                  <flattenMode>ossrh</flattenMode>
                  <outputDirectory>${project.build.directory}</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>long</id>
      <activation>
        <property>
          <name>bowline.long</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <bowline.excluded />
        <bowline.hang>90 m</bowline.hang>
        <bowline.archives>${maven.multiModuleProjectDirectory}/target/archives</bowline.archives>
        <bowline.unit-jvm>-XX:+UseSerialGC</bowline.unit-jvm>
      </properties>
    </profile>
    <profile>
      <id>tests-apart</id>
      <modules>
        <module>core/checks</module>
        <module>transport-kafka/checks</module>
        <module>testkit/checks</module>
      </modules>
    </profile>
  </profiles>
</project>
