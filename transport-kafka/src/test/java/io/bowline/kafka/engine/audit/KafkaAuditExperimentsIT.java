// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import static io.bowline.kafka.PlainKafka.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.bowline.Bowline;
import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.KafkaTransportProvider;
import io.bowline.kafka.PlainKafka;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.LocalKafkaNode;
import io.bowline.testkit.engine.servers.LocalKafkaNode.ListenerConfig;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * The audit's verdicts, each compared with what real brokers do. A row asks the audit and provokes
 * the harm. Where the check fails, it applies the report's remedy and repeats both. After a remedy
 * for replication, it also stops one broker.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaAuditExperimentsIT {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final int MESSAGES = 10;
  private static final Pattern ALTER_COMMAND =
      Pattern.compile("--alter --topic (\\S+) --add-config ([a-z.]+)=(-?\\w+)");

  /** How long a harm that must not occur is awaited. One that must occur takes about a second. */
  private static final Duration OBSERVATION = Duration.ofSeconds(6);

  /** Settings with which Kafka deletes at once what it would otherwise delete within days. */
  private static final Map<String, String> PROMPT_CLEANING =
      Map.of(
          "log.retention.check.interval.ms", "200",
          "log.initial.task.delay.ms", "0",
          "log.cleaner.backoff.ms", "200",
          "log.cleaner.min.cleanable.ratio", "0.01",
          "log.roll.ms", "500",
          "log.index.size.max.bytes", "4096");

  private final List<LocalKafkaNode> nodes = new ArrayList<>();

  /** Closed once the nodes are back, since closing waits for the sends in flight. */
  private final List<Transport> waitingSenders = new ArrayList<>();

  private final String address = startNodes();
  private final PlainKafka kafka = new PlainKafka(address);
  private final Bowline bowline = Patience.connect(address);

  /** Its short timeout makes it leave a frozen node quickly. */
  private final Admin observer =
      Admin.create(
          Map.of(
              "bootstrap.servers",
              address.replace("kafka://", ""),
              "request.timeout.ms",
              2000,
              "socket.connection.setup.timeout.ms",
              2000,
              "default.api.timeout.ms",
              2000));

  private interface Experiment {
    /** Provokes a harm in lane 0, and returns whether it occurred within this time. */
    boolean harms(String topic, Duration limit);
  }

  @TestFactory
  Stream<DynamicTest> unsafeReplicationFailsUntilItsRemedyIsApplied() {
    return Stream.of(
        harmful("replication-factor", List.of(1), "min.insync.replicas=2", this::confirmsOneCopy),
        harmful(
            "replication-factor", List.of(1, 3), "min.insync.replicas=2", this::stopsWithOneBroker),
        harmful("min-insync-replicas", ALL, "min.insync.replicas=1", this::confirmsOneCopy),
        harmful(
            "min-insync-below-replicas", ALL, "min.insync.replicas=3", this::stopsWithOneBroker),
        harmful(
            "unclean-leader-election",
            List.of(2, 3),
            "unclean.leader.election.enable=true",
            this::electsLaggingReplica),
        harmfulDeadLetters("dead-letters", "min.insync.replicas=1", this::confirmsOneCopy));
  }

  @TestFactory
  Stream<DynamicTest> earlyDeletionFailsUntilItsRemedyIsApplied() {
    return Stream.of(
        harmful("cleanup-policy", ALL, "cleanup.policy=compact", this::deletesUnread),
        harmful("cleanup-policy", ALL, "cleanup.policy=compact,delete", this::deletesUnread),
        harmful("retention", ALL, "retention.ms=1000", this::deletesUnread),
        harmful("retention-bytes", ALL, "retention.bytes=100", this::deletesUnread),
        harmfulDeadLetters("dead-letters", "cleanup.policy=compact", this::deletesUnread),
        harmfulDeadLetters("dead-letter-retention", "retention.ms=1000", this::deletesUnread));
  }

  @TestFactory
  Stream<DynamicTest> aTopicThatEnsureCreatesIsFineAndUnharmed() {
    return Stream.of(
        harmless("frozen followers", this::confirmsOneCopy),
        harmless("one frozen broker", this::stopsWithOneBroker),
        harmless("unread messages", this::deletesUnread));
  }

  @Test
  void deadLettersOfATopicThatEnsureCreatesOutlastAShortDefaultRetention() {
    String topic = PlainKafka.name();
    String dead = topic + ".dead";
    Audited use = Audited.topic(topic).deadLetters(dead);
    alterDefaultRetention(AlterConfigOp.OpType.SET);
    try {
      assertTrue(deletesUnread(ensureTopic(), Patience.limit()), "the default is in effect");
      bowline
          .admin()
          .ensure(
              TopicSpec.of(topic).lanes(1).deadLetters(dead),
              TopicStorage.defaults().retention(Duration.ofDays(30)));
      assertEquals(Status.PASS, audit(use).finding("dead-letter-retention").status());
      assertFalse(deletesUnread(dead, OBSERVATION));
    } finally {
      alterDefaultRetention(AlterConfigOp.OpType.DELETE);
    }
  }

  private void alterDefaultRetention(AlterConfigOp.OpType operation) {
    ConfigResource allBrokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry("log.retention.ms", "1000"), operation);
    get(kafka.admin.incrementalAlterConfigs(Map.of(allBrokers, List.of(change))).all());
  }

  private DynamicTest harmful(
      String check, List<Integer> replicas, String setting, Experiment experiment) {
    return dynamicTest(
        "%s: %d replicas, %s".formatted(check, replicas.size(), setting),
        () -> {
          String topic = createTopic(replicas, setting);
          compareAndRemedy(Audited.topic(topic), check, topic, experiment);
          assertAvailableAfterReplicationRemedy(topic, setting);
        });
  }

  private DynamicTest harmfulDeadLetters(String check, String setting, Experiment experiment) {
    return dynamicTest(
        "%s: dead letters with %s".formatted(check, setting),
        () -> {
          String dead = createTopic(ALL, setting);
          compareAndRemedy(Audited.topic(ensureTopic()).deadLetters(dead), check, dead, experiment);
          assertAvailableAfterReplicationRemedy(dead, setting);
        });
  }

  private void compareAndRemedy(Audited use, String check, String topic, Experiment experiment) {
    Finding finding = audit(use).finding(check);
    assertEquals(Status.FAIL, finding.status(), finding::toString);
    assertTrue(experiment.harms(topic, Patience.limit()), "no harm, although " + finding);

    applyRemedy(topic, finding.remedy());
    Patience.until(
        check + " passes",
        () -> audit(use).finding(check).status() == Status.PASS,
        () -> audit(use));
    assertFalse(experiment.harms(topic, OBSERVATION), "harm after " + finding.remedy());
  }

  private void assertAvailableAfterReplicationRemedy(String topic, String remediedSetting) {
    if (remediedSetting.matches("(min.insync|unclean).*")) {
      assertFalse(stopsWithOneBroker(topic, OBSERVATION), "sends stop without one broker");
    }
  }

  private DynamicTest harmless(String name, Experiment experiment) {
    return dynamicTest(
        name,
        () -> {
          String topic = ensureTopic();
          kafka.commit("billing", topic, 0); // creates the topic of offsets, which is audited too
          Audited use = Audited.topic(topic);
          Patience.until("the audit is fine", () -> audit(use).isFine(), () -> audit(use));
          assertEquals(Durability.REPLICATED, audit(use).durability());
          assertFalse(experiment.harms(topic, OBSERVATION));
        });
  }

  private TopicAudit audit(Audited use) {
    return bowline.audit(List.of(use)).topics().getFirst();
  }

  private void applyRemedy(String topic, String remedy) {
    Matcher alter = ALTER_COMMAND.matcher(remedy);
    if (alter.find()) {
      kafka.set(alter.group(1), alter.group(2), alter.group(3));
    } else if (remedy.endsWith("topic " + topic + " keeps messages for 7 d too")) {
      kafka.set(topic, "retention.ms", Long.toString(Duration.ofDays(7).toMillis()));
    } else if (remedy.equals("follow the audit of topic " + topic)) {
      audit(Audited.topic(topic)).critical().forEach(one -> applyRemedy(topic, one.remedy()));
    } else {
      assertEquals("kafka-reassign-partitions.sh with 3 brokers for each partition", remedy);
      get(
          kafka
              .admin
              .alterPartitionReassignments(
                  Map.of(
                      new TopicPartition(topic, 0), Optional.of(new NewPartitionReassignment(ALL))))
              .all());
      awaitInSync(topic, Set.copyOf(ALL));
    }
  }

  private boolean confirmsOneCopy(String topic, Duration limit) {
    try {
      freeze(2);
      freeze(3);
      awaitInSync(topic, Set.of(1));
      return isConfirmedWithin(topic, limit);
    } finally {
      resumeAll(topic);
    }
  }

  /** The harm is the absence of a confirm, so the longer wait belongs to the harmless case. */
  private boolean stopsWithOneBroker(String topic, Duration limit) {
    try {
      freeze(3);
      awaitPartition(topic, "node 3 is out of sync", one -> !ids(one.isr()).contains(3));
      return !isConfirmedWithin(topic, limit.equals(OBSERVATION) ? Patience.limit() : OBSERVATION);
    } finally {
      resumeAll(topic);
    }
  }

  private boolean electsLaggingReplica(String topic, Duration limit) {
    String text = PlainKafka.name();
    try {
      freeze(3);
      awaitInSync(topic, Set.of(2));
      try (Transport transport = open()) {
        sendConfirmed(transport, topic, text);
      }
      freeze(2);
      awaitPartition(topic, "there is no leader", one -> one.leader() == null);
      resume(3);
      Patience.holdsWithin(limit, () -> partition(topic).leader() != null);
    } finally {
      resumeAll(topic);
    }
    return count(topic, text) < MESSAGES;
  }

  private boolean deletesUnread(String topic, Duration limit) {
    String text = PlainKafka.name();
    try (Transport transport = open()) {
      sendConfirmed(transport, topic, text);
      return Patience.holdsWithin(
          limit,
          () -> {
            // Kafka cleans a segment only once a later message has closed it.
            get(transport.send(PlainKafka.message(topic, 0, "other", "later")));
            return count(topic, text) < MESSAGES;
          });
    }
  }

  private Transport open() {
    return new KafkaTransportProvider().open(Patience.config(address));
  }

  private static void sendConfirmed(Transport transport, String topic, String text) {
    Patience.until(
        "the new client knows the topic",
        () ->
            transport
                .send(PlainKafka.message(topic, 0, "other", "first"))
                .handle((_, failure) -> failure == null)
                .join());
    for (int i = 0; i < MESSAGES; i++) {
      get(transport.send(PlainKafka.message(topic, 0, "key", text)));
    }
  }

  /** Sends again after a failure, as a producer does. */
  private boolean isConfirmedWithin(String topic, Duration limit) {
    Transport transport = open();
    waitingSenders.add(transport);
    return Patience.holdsWithin(
        limit,
        () -> {
          var send = transport.send(PlainKafka.message(topic, 0, "key", "text"));
          return Patience.holdsWithin(limit, send::isDone) && !send.isCompletedExceptionally();
        });
  }

  private int count(String topic, String text) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = kafka.consumer()) {
      consumer.assign(List.of(partition));
      long end = kafka.end(topic, 0);
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(read::add);
      }
    }
    return (int) read.stream().filter(one -> new String(one.value(), UTF_8).equals(text)).count();
  }

  private String createTopic(List<Integer> replicas, String setting) {
    String[] nameAndValue = setting.split("=", 2);
    NewTopic topic =
        new NewTopic(PlainKafka.name(), Map.of(0, replicas))
            .configs(Map.of(nameAndValue[0], nameAndValue[1]));
    kafka.create(topic);
    bowline.admin().ensure(TopicSpec.of(topic.name()).lanes(1));
    return topic.name();
  }

  private String ensureTopic() {
    String topic = PlainKafka.name();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    return topic;
  }

  private TopicPartitionInfo partition(String topic) {
    return Objects.requireNonNull(
            observe(() -> observer.describeTopics(List.of(topic)).allTopicNames()).get(topic))
        .partitions()
        .getFirst();
  }

  /** Repeats a request that went to a frozen node, or to one that does not know the topic yet. */
  private static <T> T observe(Supplier<KafkaFuture<T>> request) {
    List<T> answers = new ArrayList<>();
    Patience.until(
        "a node answers",
        () ->
            request
                .get()
                .toCompletionStage()
                .handle((answer, failure) -> failure == null && answers.add(answer))
                .toCompletableFuture()
                .join());
    return answers.getFirst();
  }

  private static Set<Integer> ids(Collection<Node> nodes) {
    return nodes.stream().map(Node::id).collect(Collectors.toSet());
  }

  private void awaitPartition(String topic, String state, Predicate<TopicPartitionInfo> holds) {
    Patience.until(state, () -> holds.test(partition(topic)), () -> partition(topic));
  }

  private void awaitInSync(String topic, Set<Integer> replicas) {
    awaitPartition(topic, replicas + " are in sync", one -> ids(one.isr()).equals(replicas));
  }

  /** Returns once the cluster has noticed, so that new clients do not wait for the node. */
  private void freeze(int node) {
    nodes.get(node - 1).process().pause();
    Patience.until("node " + node + " is fenced", () -> !isRegistered(node));
  }

  private void resume(int node) {
    nodes.get(node - 1).process().resume();
    Patience.until("node " + node + " is back", () -> isRegistered(node));
  }

  private boolean isRegistered(int node) {
    return ids(observe(() -> observer.describeCluster().nodes())).contains(node);
  }

  private void resumeAll(String topic) {
    nodes.forEach(node -> node.process().resume());
    ALL.forEach(this::resume);
    awaitPartition(topic, "all are in sync", one -> one.isr().size() == one.replicas().size());
    waitingSenders.forEach(Transport::close);
    waitingSenders.clear();
  }

  /**
   * Only node 1 is a controller, so that the cluster still decides while both others are frozen.
   */
  private String startNodes() {
    List<Integer> ports = FreePorts.take(ALL.size() + 1);
    for (int id : ALL) {
      Map<String, String> settings =
          new HashMap<>(LocalKafkaNode.internalTopicSettings(ALL.size()));
      settings.putAll(PROMPT_CLEANING);
      settings.put("broker.session.timeout.ms", "4000");
      settings.put("process.roles", id == 1 ? "broker,controller" : "broker");
      settings.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
      List<ListenerConfig> listeners = new ArrayList<>();
      listeners.add(ListenerConfig.plaintext("PLAINTEXT", ports.get(id)));
      if (id == 1) {
        listeners.add(ListenerConfig.plaintext("CONTROLLER", ports.get(0)));
      }
      nodes.add(new LocalKafkaNode(id, "1@127.0.0.1:" + ports.get(0), listeners, settings));
    }
    nodes.forEach(LocalKafkaNode::start);
    nodes.forEach(LocalKafkaNode::awaitReady);
    return "kafka://127.0.0.1:" + ports.get(1);
  }

  @AfterAll
  void stop() {
    observer.close();
    bowline.close();
    kafka.close();
    nodes.forEach(LocalKafkaNode::close);
  }
}
