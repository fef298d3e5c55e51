// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.transport.TopicSpec;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A service on Kafka that may write its dead letters, but not read them. */
final class UnreadableLettersIT {
  @Test
  @Tag("long")
  void eachMissingRightIsNamedAndOnceAllAreGrantedALostLetterIsCounted() throws Exception {
    try (LocalKafka kafka = LocalKafka.startSecured();
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", kafka.address().replace("kafka://", "")));
        Shop shop = Shop.on(kafka.address(), POSTGRESQL)) {
      admin
          .createAcls(
              List.of(
                  allow(READ, TOPIC, shop.topic),
                  allow(DESCRIBE_CONFIGS, TOPIC, shop.topic),
                  allow(WRITE, TOPIC, shop.deadLetters()),
                  allow(DESCRIBE_CONFIGS, TOPIC, shop.deadLetters()),
                  allow(READ, GROUP, shop.group),
                  allow(DESCRIBE, GROUP, TopicSpec.replayGroup(shop.group)),
                  allow(DESCRIBE, CLUSTER, Resource.CLUSTER_NAME)))
          .all()
          .get();
      shop.startBilling().send("bad").bill("a").stopBilling();
      String user = addressOfUser(kafka);
      String right = "topic %s exists, and grant READ on it".formatted(shop.deadLetters());

      String line =
          OwnCheckLogIT.captureLine(
              shop,
              "is not reconciled",
              awaitLine -> {
                try (OwnCheck _ = new OwnCheck(shop, user, member -> member)) {
                  awaitLine.run();
                }
              });
      Result command =
          Shell.run(Shell.patient("reconcile", user, shop.receiver.address, "--until=now"));

      assertHas(line, right);
      assertEquals(ExitStatus.INCONCLUSIVE, command.status(), command::toString);
      assertHas(command.err(), right);
      try (OwnCheck check = new OwnCheck(shop, user, member -> member)) {
        check.awaitLateness();
        admin.createAcls(List.of(allow(READ, TOPIC, shop.deadLetters()))).all().get();
        check.awaitChecks();

        admin
            .alterConsumerGroupOffsets(
                "another-team", Map.of(new TopicPartition(shop.topic, 0), new OffsetAndMetadata(0)))
            .all()
            .get();
        OwnCheckLogIT.captureLine(
            shop,
            "Grant DESCRIBE on all groups",
            awaitLine -> {
              ReconcileLettersIT.loseLetters(shop, 1);
              awaitLine.run();
            });
        check.awaitLateness();
        admin.createAcls(List.of(allow(DESCRIBE, GROUP, "*"))).all().get();
        check.awaitGauge("missing", 1);
      }
    }
  }

  private static String addressOfUser(LocalKafka kafka) {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(LocalKafkaListener.PLAIN_USER, LocalKafkaListener.plainPassword());
    return "kafka://%s?security.protocol=SASL_PLAINTEXT&sasl.mechanism=PLAIN&sasl.jaas.config=%s"
        .formatted(
            kafka.hostOf(LocalKafkaListener.SASL_CLEAR),
            URLEncoder.encode(login, StandardCharsets.UTF_8).replace("+", "%20"));
  }

  private static AclBinding allow(AclOperation operation, ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:" + LocalKafkaListener.PLAIN_USER, "*", operation, ALLOW));
  }
}
