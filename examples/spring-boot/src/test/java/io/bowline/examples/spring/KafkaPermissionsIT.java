// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.examples.flyway.Databases;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** The service runs on a Kafka that allows it only what the block in {@code kafka.md} grants. */
@ExtendWith(OutputCaptureExtension.class)
final class KafkaPermissionsIT {
  private static final Pattern REFUSAL =
      Pattern.compile("(?i).*(authoriz(ed|ation)|UNVERIFIABLE|not be audited|denied).*");

  @Test
  void theRecommendedServiceNeedsNoOtherPermission(CapturedOutput log) throws Exception {
    try (LocalKafka kafka = LocalKafka.startSecured()) {
      grant(kafka, readPermissions());
      try (var service = start(kafka)) {
        service.getBean(Orders.class).place("anna", "no such product");
        service.getBean(Orders.class).place("ben", "espresso");

        JdbcTemplate jdbc = service.getBean(JdbcTemplate.class);
        Patience.until(
            "the good order is billed",
            () -> jdbc.queryForList("select 1 from invoice").size() == 1);
        awaitGauge(service, "bowline.consumer.deadlettered.waiting", 1);
        awaitGauge(service, "bowline.consumer.lag", 0);
        awaitGauge(service, "bowline.consumer.missing", 0);
      }
    }
    assertTrue(log.getAll().contains("Audit of "), "the audit finds fault with a single broker");
    assertEquals(List.of(), log.getAll().lines().filter(REFUSAL.asMatchPredicate()).toList());
  }

  /**
   * Reads the commands as {@code kafka-acls.sh} does, for the test's user instead of the page's.
   */
  private static List<AclBinding> readPermissions() {
    String block = Manual.block(Manual.page("operation/kafka.md"), "sh", "allow()");
    List<AclBinding> permissions = new ArrayList<>();
    for (String command : block.lines().filter(line -> line.startsWith("allow ")).toList()) {
      List<String> operations = new ArrayList<>();
      List<ResourcePattern> resources = new ArrayList<>();
      var words = List.of(command.split(" +", -1)).listIterator(1);
      while (words.hasNext()) {
        switch (words.next()) {
          case "--operation" -> operations.add(words.next());
          case "--topic" -> resources.add(named(ResourceType.TOPIC, words.next()));
          case "--group" -> resources.add(named(ResourceType.GROUP, words.next()));
          case "--cluster" -> resources.add(named(ResourceType.CLUSTER, Resource.CLUSTER_NAME));
          default -> throw new AssertionError("Unknown option in: " + command);
        }
      }
      for (String operation : operations) {
        resources.forEach(resource -> permissions.add(new AclBinding(resource, allow(operation))));
      }
    }
    return permissions;
  }

  private static ResourcePattern named(ResourceType type, String name) {
    return new ResourcePattern(type, name, PatternType.LITERAL);
  }

  private static AccessControlEntry allow(String operation) {
    return new AccessControlEntry(
        "User:" + LocalKafkaListener.PLAIN_USER,
        "*",
        AclOperation.fromString(operation.replaceAll("(?<=[a-z])(?=[A-Z])", "_")),
        AclPermissionType.ALLOW);
  }

  private static void grant(LocalKafka kafka, List<AclBinding> permissions) throws Exception {
    String servers = kafka.address().replace("kafka://", "");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
      // A new cluster creates __consumer_offsets, which the audit reads, for its first group.
      admin.listConsumerGroupOffsets("another").all().get();
      admin.createAcls(permissions).all().get();
      Patience.until(
          "the broker knows the permissions",
          () ->
              admin
                  .describeAcls(AclBindingFilter.ANY)
                  .values()
                  .toCompletionStage()
                  .toCompletableFuture()
                  .join()
                  .containsAll(permissions));
    }
  }

  private static ConfigurableApplicationContext start(LocalKafka kafka) {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(LocalKafkaListener.PLAIN_USER, LocalKafkaListener.plainPassword());
    ConsumerCustomizer frequentGauges = (consumer, _) -> consumer.lagEvery(Duration.ofSeconds(1));
    return new SpringApplicationBuilder(BeanShop.class)
        .initializers(
            context -> context.getBeanFactory().registerSingleton("gauges", frequentGauges))
        .profiles("kafka")
        .run(
            "--bowline.address=kafka://" + kafka.hostOf(LocalKafkaListener.SASL_CLEAR),
            "--bowline.properties.security.protocol=SASL_PLAINTEXT",
            "--bowline.properties.sasl.mechanism=PLAIN",
            "--bowline.properties.sasl.jaas.config=" + login,
            "--bowline.audit=warn", // on loopback, the default is no audit
            "--bowline.inbox.reconcile-every=1s",
            "--spring.datasource.url=" + Databases.create("postgresql"),
            "--spring.datasource.hikari.connection-timeout=" + Patience.limit().toMillis(),
            "--operator.password=on-call",
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--management.server.address=127.0.0.1",
            "--management.server.port=0");
  }

  private static void awaitGauge(ConfigurableApplicationContext service, String name, int value) {
    MeterRegistry metrics = service.getBean(MeterRegistry.class);
    Patience.until(
        name + " is " + value,
        () -> metrics.find(name).gauges().stream().anyMatch(gauge -> gauge.value() == value));
  }
}
