// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.KafkaAnswers;
import io.bowline.kafka.engine.connect.KafkaSettings;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Reads the settings and the state that a topic depends on. Thread-safe. Needs the permissions
 * DESCRIBE and DESCRIBE_CONFIGS; whatever cannot be read is reported as such.
 */
public final class KafkaAudit {
  private static final String COMMITS = "__consumer_offsets";

  /**
   * After this time every broker knows a new topic, so a topic that is still missing is an error.
   */
  private static final Duration NEWS = Duration.ofSeconds(2);

  private final Supplier<Admin> admin;
  private final Duration patience;
  private final IntSupplier largestRequest;

  /**
   * Creates an audit that reads through this admin client.
   *
   * @param patience the longest wait for one answer
   * @param largestRequest the limit of our producer, in bytes
   */
  public KafkaAudit(Supplier<Admin> admin, Duration patience, IntSupplier largestRequest) {
    this.admin = admin;
    this.patience = patience;
    this.largestRequest = largestRequest;
  }

  /**
   * Audits one topic.
   *
   * @throws TransportException REFUSED if it does not exist; UNKNOWN if no answer arrived
   */
  public TopicAudit of(String topic) {
    Fact<TopicDescription> described = KafkaAnswers.onceKnown(NEWS, () -> described(topic));
    Fact<KafkaSettings> settings = settings(topic);
    Fact<Collection<Node>> nodes =
        asked("the brokers", "DESCRIBE on the cluster", admin.get().describeCluster().nodes());
    TopicFindings ofTopic = new TopicFindings(topic, described, settings);
    List<Finding> findings = new ArrayList<>(ofTopic.all(largestRequest.getAsInt()));
    findings.addAll(new ClusterFindings(brokerSettings(nodes), features()).all(commits()));
    findings.add(ofTopic.racks(nodes));
    Durability durability =
        described
            .value()
            .flatMap(one -> settings.value().map(all -> TopicFindings.durability(one, all)))
            .orElse(Durability.UNVERIFIED);
    return new TopicAudit(topic, durability, settings.then(TopicFindings::kept), findings);
  }

  private Fact<TopicDescription> described(String topic) {
    return asked(
            "topic " + topic,
            "DESCRIBE on topic " + topic,
            admin.get().describeTopics(List.of(topic)).allTopicNames())
        .then(all -> Fact.of(Objects.requireNonNull(all.get(topic))));
  }

  private Fact<TopicDescription> commits() {
    try {
      return described(COMMITS);
    } catch (TransportException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return Fact.unknown(
            "topic " + COMMITS + " does not exist yet",
            "repeat the audit after a group has committed");
      }
      throw e;
    }
  }

  /** The settings of one broker, since they should be the same on all. */
  private Fact<KafkaSettings> brokerSettings(Fact<Collection<Node>> nodes) {
    return nodes.then(
        all ->
            all.isEmpty()
                ? Fact.unknown("the cluster named no broker", "repeat the audit")
                : settings(ConfigResource.Type.BROKER, all.iterator().next().idString()));
  }

  /** The settings of a topic that exists. */
  public Fact<KafkaSettings> settings(String topic) {
    return KafkaAnswers.onceKnown(patience, () -> settings(ConfigResource.Type.TOPIC, topic));
  }

  private Fact<KafkaSettings> settings(ConfigResource.Type type, String name) {
    ConfigResource resource = new ConfigResource(type, name);
    String whose = type == ConfigResource.Type.TOPIC ? "topic " + name : "the cluster";
    Fact<Map<ConfigResource, Config>> answer =
        asked(
            "the settings of " + whose,
            "DESCRIBE_CONFIGS on " + whose,
            admin.get().describeConfigs(List.of(resource)).all());
    return answer.then(all -> Fact.of(new KafkaSettings(all.get(resource))));
  }

  private Fact<Map<String, Short>> features() {
    Fact<FeatureMetadata> answer =
        asked(
            "the features",
            "DESCRIBE on the cluster",
            admin.get().describeFeatures().featureMetadata());
    return answer.then(all -> Fact.of(KafkaSettings.levels(all)));
  }

  private <T> Fact<T> asked(String what, String right, KafkaFuture<T> answer) {
    try {
      return Fact.of(
          KafkaAnswers.await(answer, patience, "Reading " + what + " for an audit of Kafka"));
    } catch (TransportException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return Fact.unknown("this user may not read " + what, "grant it " + right);
      }
      if (e.getCause() instanceof UnsupportedVersionException) {
        return Fact.unknown("this broker does not report " + what, "use a newer broker");
      }
      throw e;
    }
  }
}
