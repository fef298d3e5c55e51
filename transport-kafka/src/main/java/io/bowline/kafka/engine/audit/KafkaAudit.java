// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.PrefetchedTopics;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings and the state that a topic depends on. Needs the permissions DESCRIBE and
 * DESCRIBE_CONFIGS; whatever cannot be read is reported as such. An instance serves one audit on
 * one thread, since it reads the facts of the cluster only once. {@link #readTopicSettings} is
 * thread-safe.
 */
public final class KafkaAudit {
  private static final String OFFSETS_TOPIC = "__consumer_offsets";

  /**
   * After this time every broker knows a new topic, so a topic that is still missing is an error.
   */
  private static final Duration TOPIC_PROPAGATION_TIME = Duration.ofSeconds(2);

  private final Supplier<Admin> admin;
  private final Duration requestTimeout;
  private final IntSupplier maxRequestBytes;
  private final PrefetchedTopics prefetched;
  private final ClusterFact<TopicOrBrokerConfig> brokerSettings = new ClusterFact<>();
  private final ClusterFact<Map<String, Short>> featureLevels = new ClusterFact<>();
  private final ClusterFact<TopicDescription> offsetsTopic = new ClusterFact<>();

  /** A fact that all topics share. A request that has thrown is sent again for the next topic. */
  private static final class ClusterFact<T> {
    private @Nullable Fact<T> answer;

    Fact<T> readOnce(Supplier<Fact<T>> request) {
      if (answer == null) {
        answer = request.get();
      }
      return answer;
    }
  }

  /**
   * Creates an audit that reads through this admin client.
   *
   * @param requestTimeout the longest wait for one answer
   * @param maxRequestBytes the limit of our producer, in bytes
   */
  public KafkaAudit(
      Supplier<Admin> admin,
      Duration requestTimeout,
      IntSupplier maxRequestBytes,
      PrefetchedTopics prefetched) {
    this.admin = admin;
    this.prefetched = prefetched;
    this.requestTimeout = requestTimeout;
    this.maxRequestBytes = maxRequestBytes;
  }

  /**
   * Audits one topic.
   *
   * @throws TransportException REFUSED if it does not exist; UNKNOWN if no answer arrived
   */
  public TopicAudit auditTopic(String topic) {
    Fact<TopicDescription> described =
        KafkaAdminCalls.retryWhileTopicUnknown(TOPIC_PROPAGATION_TIME, () -> describeTopic(topic));
    Fact<TopicOrBrokerConfig> settings = readTopicSettings(topic);
    Fact<Collection<Node>> nodes = readIfOffered("the brokers", this::listBrokers);
    KafkaTopicChecks ofTopic = new KafkaTopicChecks(topic, described, settings);
    List<Finding> findings = new ArrayList<>(ofTopic.checkAll(maxRequestBytes.getAsInt()));
    findings.addAll(
        new KafkaClusterChecks(
                readIfOffered("its settings", () -> readBrokerSettings(nodes)),
                readIfOffered(
                    "the features", () -> featureLevels.readOnce(this::readFeatureLevels)))
            .checkAll(readIfOffered("topic " + OFFSETS_TOPIC, this::describeOffsetsTopic)));
    findings.add(ofTopic.checkRacks(nodes));
    Durability durability =
        described
            .value()
            .flatMap(one -> settings.value().map(all -> KafkaTopicChecks.durability(one, all)))
            .orElse(Durability.UNVERIFIED);
    return new TopicAudit(
        topic, durability, settings.then(KafkaTopicChecks::retentionOf), findings);
  }

  /** Fails the check if a topic of dead letters or shed messages only inherits a limit. */
  public Optional<Finding> findInheritedLimit(Finding.Check check, String topic) {
    return readTopicSettings(topic)
        .value()
        .flatMap(settings -> DeadLetterRetention.findInheritedLimit(check, topic, settings));
  }

  /**
   * Reads a fact about the cluster, which no critical check needs. Managed brokers refuse such
   * requests, each with another error.
   */
  private static <T> Fact<T> readIfOffered(String subject, Supplier<Fact<T>> request) {
    try {
      return request.get();
    } catch (TransportException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      if (cause instanceof InterruptedException) {
        throw e;
      }
      return Fact.unknown(
          "this broker did not report %s (%s)".formatted(subject, cause.getClass().getSimpleName()),
          "ask the operator of the broker");
    }
  }

  private Fact<Collection<Node>> listBrokers() {
    return awaitFact(
        "the brokers", "DESCRIBE on the cluster", prefetched.getOrAskForBrokers(admin));
  }

  private Fact<TopicDescription> describeTopic(String topic) {
    return awaitFact(
        "topic " + topic,
        "DESCRIBE on topic " + topic,
        prefetched.descriptions().getOrAsk(topic, () -> askForDescription(topic)));
  }

  private Future<TopicDescription> askForDescription(String topic) {
    return admin
        .get()
        .describeTopics(List.of(topic))
        .allTopicNames()
        .thenApply(all -> Objects.requireNonNull(all.get(topic)));
  }

  private Fact<TopicDescription> describeOffsetsTopic() {
    try {
      return offsetsTopic.readOnce(() -> describeTopic(OFFSETS_TOPIC));
    } catch (TransportException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return Fact.unknown(
            "topic " + OFFSETS_TOPIC + " does not exist yet",
            "repeat the audit after a group has committed");
      }
      throw e;
    }
  }

  /** The settings of one broker, since they should be the same on all. */
  private Fact<TopicOrBrokerConfig> readBrokerSettings(Fact<Collection<Node>> nodes) {
    return nodes.then(all ->
        all.isEmpty()
            ? Fact.unknown("the cluster named no broker", "repeat the audit")
            : brokerSettings.readOnce(() -> readSettingsOf(all.iterator().next())));
  }

  private Fact<TopicOrBrokerConfig> readSettingsOf(Node broker) {
    return awaitSettings(
        "the cluster", askForSettings(ConfigResource.Type.BROKER, broker.idString()));
  }

  /** The settings of a topic that exists. A broker that does not offer the request hides all. */
  public Fact<TopicOrBrokerConfig> readTopicSettings(String topic) {
    try {
      return KafkaAdminCalls.retryWhileTopicUnknown(
          requestTimeout,
          () ->
              awaitSettings(
                  "topic " + topic,
                  prefetched
                      .settings()
                      .getOrAsk(topic, () -> askForSettings(ConfigResource.Type.TOPIC, topic))));
    } catch (TransportException e) {
      if (e.getCause() instanceof InvalidRequestException
          || e.getCause() instanceof PolicyViolationException
          || e.getCause() instanceof UnsupportedVersionException) {
        return Fact.of(new TopicOrBrokerConfig(null));
      }
      throw e;
    }
  }

  private Future<TopicOrBrokerConfig> askForSettings(ConfigResource.Type type, String name) {
    ConfigResource resource = new ConfigResource(type, name);
    return admin
        .get()
        .describeConfigs(List.of(resource))
        .all()
        .thenApply(all -> new TopicOrBrokerConfig(all.get(resource)));
  }

  private Fact<TopicOrBrokerConfig> awaitSettings(
      String owner, Future<TopicOrBrokerConfig> answer) {
    return awaitFact("the settings of " + owner, "DESCRIBE_CONFIGS on " + owner, answer);
  }

  private Fact<Map<String, Short>> readFeatureLevels() {
    Fact<FeatureMetadata> answer =
        awaitFact(
            "the features",
            "DESCRIBE on the cluster",
            admin.get().describeFeatures().featureMetadata());
    return answer.then(all -> Fact.of(TopicOrBrokerConfig.featureLevels(all)));
  }

  private <T> Fact<T> awaitFact(String subject, String permission, Future<T> answer) {
    try {
      return Fact.of(
          KafkaAdminCalls.await(
              answer, requestTimeout, "Reading " + subject + " for an audit of Kafka"));
    } catch (TransportException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return Fact.unknown("this user may not read " + subject, "grant it " + permission);
      }
      throw e;
    }
  }
}
