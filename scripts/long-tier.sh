# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # $log is set by stages.sh
# Sourced by ./verify: the long tier, with its matrix of other servers, clients and systems.

LONG_PARTS=(newest-rabbitmq mysql servers frameworks drills browser demos clients launchers windows install release)
STORE_CONTRACTS=JdbcInboxIT,JdbcOutboxIT,JdbcDedupeStoreIT,DruidWallIT

long_tier() {
  local each
  stage all_modules
  stage examples_alone
  for each in "${LONG_PARTS[@]}"; do
    stage part "$each"
  done
}

# The parts of the modules in one build, two at a time: that keeps two cores busy, and a third would
# only prolong the time in which servers poll and clients retry. Each test is slower beside the
# others, so it gets more time.
# A test that fails keeps no later one from running.
all_modules() {
  step "All tests of all modules"
  maven_with_lint verify -T 2 -Dbowline.patience=2 "-Dbowline.hang=30 m" -Dmaven.test.failure.ignore=true \
    -Dbowline.excluded=alone
  ! grep -aq '^\[ERROR\]' "$log"
}

# Examples as they stand: beside the other tests, a new JVM can exceed their default connect timeout.
examples_alone() {
  step "Examples with default timeouts"
  integration examples,checks/conventions -Ptools -Dgroups=alone
  require_run TutorialIT,FirstMessageIT,GapAlarmIT
}

long_part() {
  case $1 in
    newest-rabbitmq) newest_rabbitmq ;;
    mysql) mysql ;;
    servers) other_servers ;;
    frameworks) frameworks ;;
    drills) drills_on_other_brokers ;;
    browser) browser_on_other_brokers ;;
    demos) all_demos ;;
    clients) other_clients ;;
    windows) windows ;;
    launchers)
      step "The launchers with ShellCheck, dash and BusyBox"
      scripts/check-launchers 2>&1 | record
      ;;
    install)
      step "From a clone to the first message in a project of its own"
      need_gradle
      scripts/first-message 2>&1 | record
      ;;
    release)
      step "The release, built twice, and projects that use it"
      need_gradle
      scripts/check-release 2>&1 | record
      ;;
  esac
}

all_demos() {
  local pair broker
  for broker in kafka rabbitmq rocketmq; do
    step "Demo on $broker"
    ./demo "$broker" --orders 10000 2>&1 | record
    require_duplicates
  done
  for pair in rabbitmq:kafka kafka:rocketmq rocketmq:rabbitmq; do
    step "Move from ${pair%:*} to ${pair#*:}"
    ./demo move "${pair%:*}" "${pair#*:}" 2>&1 | record
  done
  for broker in kafka rabbitmq rocketmq; do
    step "A proof under faults on $broker"
    ./demo faults "$broker" 2>&1 | record
  done
  step "The script of the benchmarks builds and lists them"
  benchmarks/run jmh -l 2>&1 | record
}

other_clients() {
  # The versions that Spring Boot 3.5 to 4.2 sets, and the oldest that are supported.
  with_client org.apache.kafka:kafka-clients:3.9.2 transport-kafka KafkaConformanceIT
  with_client org.apache.kafka:kafka-clients:4.0.2 transport-kafka KafkaTransportIT
  with_client org.apache.kafka:kafka-clients:4.1.2 transport-kafka KafkaTransportIT
  with_client org.apache.kafka:kafka-clients:4.2.0 transport-kafka KafkaTransportIT
  with_client org.apache.rocketmq:rocketmq-client-java:5.2.0 transport-rocketmq RocketTransportIT
  with_client com.rabbitmq:amqp-client:5.22.0 transport-rabbitmq RabbitSendingIT,RabbitReceivingIT
  with_client com.rabbitmq:amqp-client:5.27.1 transport-rabbitmq RabbitSendingIT,RabbitReceivingIT
  with_client io.lettuce:lettuce-core:6.6.0.RELEASE stores/redis RedisGapStoreIT,RedisDedupeStoreIT
  with_client org.mongodb:mongodb-driver-sync:5.5.2 stores/mongodb MongoOutboxStoreIT,MongoInboxIT 'org.mongodb:*'
  with_client tools.jackson.core:jackson-databind:3.3.1 codecs/jackson JacksonCodecTest,JacksonEvolutionTest '*jackson.core:*'
  with_client com.h2database:h2:2.3.232 stores/jdbc DamagedMessagesTest,DurableProducerTest,JdbcInboxTest,JdbcOutboxTest
  with_client com.h2database:h2:2.6.260 stores/jdbc DamagedFileTest,DamagedMessagesTest,DurableProducerTest,JdbcInboxTest,JdbcOutboxTest
  with_client org.mariadb.jdbc:mariadb-java-client:3.5.8 stores/jdbc JdbcInboxIT,JdbcOutboxIT
  with_client org.liquibase:liquibase-core:4.33.0 stores/jdbc LiquibaseIT
  with_client io.micrometer:micrometer-core:1.15.12 core ObservabilityPageTest
  step "The serializers of Apicurio 2"
  maven package -am -pl codecs/kafka -Papicurio-2 -Dtest=KafkaCodecTest
  require_run KafkaCodecTest
  step "Spring Boot 4.0.10"
  maven package -am -pl spring-boot/boot-4 -Pboot-4 \
    -Dboot-4.version=4.0.10 -Dboot-4.spring=7.0.11 -Dboot-4.hibernate=7.2.25.Final \
    -Dboot-4.rabbitmq=spring-boot-amqp
  require_run BowlineListenerTest,SpringInboxTest,TransactionalOutboxTest
}

need_gradle() { command -v gradle >/dev/null || skip "no gradle on the PATH: only Maven projects are checked"; }

windows() {
  if scripts/wine >>"$log"; then
    step "The build on Linux"
    maven package dependency:build-classpath -Dmdep.outputFile=target/windows.classpath -am \
      -pl "$SERVERS,examples,testing/testkit/checks" -Dtest=none -Dbowline.long=false
    step "Demos, kills and the unit tests of core under Wine"
    scripts/check-windows </dev/null 2>&1 | record
  else
    skip_unless_ci "Wine or a JDK for Windows cannot be had here"
  fi
}

# Each promise once more on the newest RabbitMQ of Debian.
newest_rabbitmq() {
  local newest
  if newest=$(scripts/rabbitmq-4 testing); then
    step "RabbitMQ $(cat "$newest/rabbitmq-version")"
    BOWLINE_RABBITMQ4=$newest integration transport-rabbitmq -Prabbitmq -Dbowline.long=false
  else
    skip_unless_ci "the newest RabbitMQ cannot be had here"
  fi
}

# The tests of the stores that run on MariaDB, on MySQL and with its own driver.
mysql() {
  local folder
  if folder=$(scripts/mysql); then
    step "Stores on MySQL $(cat "$folder/mysql-version")"
    BOWLINE_MYSQL=$folder integration stores/jdbc -Pstores -Dbowline.long=false
  else
    skip_unless_ci "MySQL cannot be had here"
  fi
}

# The contract tests on the oldest and the newest supported servers, and behind Druid's wall.
other_servers() {
  local version folder jars=$PWD/testing/servers/kafka/target/oldest.classpath
  for version in 13 18; do
    if folder=$(scripts/postgresql $version); then
      step "Stores on PostgreSQL $version"
      BOWLINE_POSTGRESQL=$folder store_contracts
    else
      skip_unless_ci "PostgreSQL $version cannot be had here"
    fi
  done
  if folder=$(scripts/mariadb); then
    step "Stores on MariaDB $(cat "$folder/mariadb-version")"
    BOWLINE_MARIADB=$folder store_contracts
  else
    skip_unless_ci "the newest MariaDB cannot be had here"
  fi
  if folder=$(scripts/mysql); then
    step "Behind Druid's wall, and with MyBatis-Plus, MySQL and RocketMQ"
    BOWLINE_MYSQL=$folder integration stores/jdbc "-Dit.test=$STORE_CONTRACTS" -Dbowline.long=false -Dbowline.druid=true
    BOWLINE_MYSQL=$folder integration checks/mybatis -Dit.test=MyBatisShopIT
    require_run "$STORE_CONTRACTS,MyBatisShopIT"
  else
    skip_unless_ci "MySQL cannot be had here"
  fi
  step "A broker of Kafka 3.9"
  maven dependency:build-classpath -pl testing/servers/kafka -Dkafka.version=3.9.2 "-Dmdep.outputFile=$jars"
  integration transport-kafka/checks -Dit.test=KafkaConformanceIT -Dbowline.long=false "-Dbowline.server.kafka.classpath=$jars"
  require_run KafkaConformanceIT
  step "An upgrade from Kafka 3.9 under traffic"
  integration examples -Dit.test=KafkaUpgradeIT "-Dbowline.server.kafka.classpath=$jars"
  require_run KafkaUpgradeIT
}

# The drill on Kafka is among the tests of its module.
drills_on_other_brokers() {
  local broker
  scripts/need install/prometheus install/curl
  for broker in rabbitmq rocketmq; do
    step "The drill of the alerts on $broker"
    integration examples/spring-boot -Dit.test=AlertDrillIT "-Dbowline.drill.broker=$broker"
    require_run AlertDrillIT
  done
}

# The repairs on Kafka, and the other browser tests, are among the tests of their module.
browser_on_other_brokers() {
  step "Repairs in a browser on RabbitMQ with MariaDB, and on RocketMQ with PostgreSQL"
  integration cli -Dit.test=ConsoleDrillIT -Dgroups=each-broker -Dbowline.drill.broker=rabbitmq,rocketmq
  require_run ConsoleDrillIT
}

frameworks() {
  local modules=checks/frameworks,checks/frameworks/kotlin,checks/frameworks/micronaut-jdbc,checks/frameworks/micronaut-jpa
  local classes=JooqBillingIT,KotlinBillingIT each
  for each in Hibernate Jdbi MicronautJdbc MicronautJpa; do
    classes+=,${each}BillingIT,${each}TransactionsIT
  done
  step "The manual's samples for Hibernate, Jdbi, jOOQ, Kotlin and Micronaut"
  integration "$modules" "-Dit.test=$classes"
  require_run "$classes"
}

store_contracts() {
  local classes=$STORE_CONTRACTS,SpringInboxIT,GeneratedTransactionsIT
  integration stores/jdbc,spring-boot "-Dit.test=$classes" -Dbowline.long=false
  require_run "$classes"
}

# Tests with another version of a client library than the build's own. A fourth argument is a
# pattern for all the jars that it replaces, if the library has several.
with_client() {
  local group artifact version
  IFS=: read -r group artifact version <<<"$1"
  step "$artifact $version"
  local unit=none
  [[ $3 == *IT ]] || unit=$3
  maven verify -am -pl "$SERVERS,$(tests_of "$2")" "-Dtest=$unit" "-Dit.test=$3" \
    "-Dclient.group=$group" "-Dclient.artifact=$artifact" "-Dclient.version=$version" ${4:+"-Dclient=$4"}
  require_run "$3"
}
