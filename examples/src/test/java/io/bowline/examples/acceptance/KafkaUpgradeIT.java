// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafkaCluster;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.KafkaFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Isolated;

/** The nodes of a cluster are upgraded to the newest Kafka one after the other, under traffic. */
@Tag("long")
@Isolated("It changes which Kafka the testkit starts")
@EnabledIfSystemProperty(
    named = KafkaUpgradeIT.SERVER_JARS,
    matches = ".+",
    disabledReason = "./verify --long servers names the jars of the older Kafka")
final class KafkaUpgradeIT {
  static final String SERVER_JARS = "bowline.server.kafka.classpath";

  private static final String METADATA_VERSION = "metadata.version";

  private final String olderJars = System.getProperty(SERVER_JARS);

  @AfterEach
  void restoreJars() {
    System.setProperty(SERVER_JARS, olderJars);
  }

  @Test
  void eachOrderIsBilledOnceAndInItsCustomersOrder() throws Exception {
    try (LocalKafkaCluster cluster = LocalKafkaCluster.startNew();
        OrderTraffic traffic = new OrderTraffic(cluster.address());
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", cluster.address().replace("kafka://", "")))) {
      traffic.awaitProgress();
      short older = newestMetadataVersion(admin);

      System.clearProperty(SERVER_JARS);
      for (int node = 1; node <= LocalKafkaCluster.NODES; node++) {
        cluster.kill(node);
        traffic.awaitProgress();
        cluster.start(node);
        cluster.awaitReady(node);
        Patience.until("all replicas are in sync", () -> areAllReplicasInSync(admin));
      }
      short newest = newestMetadataVersion(admin);
      assertTrue(newest > older, "The nodes still support only metadata version " + newest);
      var upgrade = new FeatureUpdate(newest, FeatureUpdate.UpgradeType.UPGRADE);
      join(
          admin
              .updateFeatures(Map.of(METADATA_VERSION, upgrade), new UpdateFeaturesOptions())
              .all());

      traffic.awaitProgress();
      traffic.stopAndCheckLedger();
    }
  }

  private static short newestMetadataVersion(Admin admin) {
    FeatureMetadata features = join(admin.describeFeatures().featureMetadata());
    return features.supportedFeatures().entrySet().stream()
        .filter(feature -> feature.getKey().equals(METADATA_VERSION))
        .findFirst()
        .orElseThrow()
        .getValue()
        .maxVersion();
  }

  private static boolean areAllReplicasInSync(Admin admin) {
    return join(admin.describeTopics(List.of("orders", "__consumer_offsets")).allTopicNames())
        .values()
        .stream()
        .flatMap(topic -> topic.partitions().stream())
        .allMatch(partition -> partition.isr().size() == LocalKafkaCluster.NODES);
  }

  private static <T> T join(KafkaFuture<T> answer) {
    return answer.toCompletionStage().toCompletableFuture().join();
  }
}
