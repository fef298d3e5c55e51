// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static io.bowline.kafka.engine.audit.TopicFindings.MIN_IN_SYNC;
import static io.bowline.kafka.engine.audit.TopicFindings.UNCLEAN;

import io.bowline.audit.Fact;
import io.bowline.engine.Plural;
import io.bowline.kafka.engine.audit.TopicFindings;
import io.bowline.kafka.engine.connect.KafkaAnswers;
import io.bowline.kafka.engine.connect.KafkaSettings;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import io.bowline.kafka.engine.connect.Lookups;
import io.bowline.kafka.engine.connect.SafeSettings;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics with three replicas, of which two must confirm, if there are three brokers. Groups
 * need no preparation: a new one starts with the oldest message. Thread-safe.
 */
public final class TopicProvision {
  private static final Logger LOG = LoggerFactory.getLogger(TopicProvision.class);
  private static final String LARGEST = "max.message.bytes";
  private static final String RETENTION = "retention.ms";

  private final Supplier<Admin> admin;
  private final Lookups lookups;
  private final Duration patience;
  private final Function<String, Fact<KafkaSettings>> settings;

  /** For a dead-letter topic, the topic whose messages it takes. */
  private final Map<String, String> origins;

  /**
   * Creates topics through this admin client.
   *
   * @param patience the longest wait for one answer
   * @param settings reads the settings of a topic
   */
  TopicProvision(
      Supplier<Admin> admin,
      Lookups lookups,
      Duration patience,
      Function<String, Fact<KafkaSettings>> settings,
      Map<String, String> origins) {
    this.origins = origins;
    this.admin = admin;
    this.lookups = lookups;
    this.patience = patience;
    this.settings = settings;
  }

  /** A copy that knows the dead-letter topic of this topic. */
  TopicProvision withDeadLettersOf(TopicSpec spec) {
    Map<String, String> origin =
        spec.deadLetters().map(dead -> Map.of(dead, spec.topic())).orElse(Map.of());
    return new TopicProvision(admin, lookups, patience, settings, origin);
  }

  /** A topic with the replicas and the settings that this cluster accepts. */
  private record Safe(
      TopicSpec spec, TopicStorage storage, int replicas, Map<String, String> settings) {

    /** The settings of new topics; {@code min.insync.replicas} only if one broker may fail. */
    static Safe of(TopicSpec spec, TopicStorage storage, int replicas) {
      Map<String, String> settings = new TreeMap<>(Map.of(UNCLEAN, "false"));
      if (replicas >= TopicFindings.REPLICAS) {
        settings.put(MIN_IN_SYNC, Integer.toString(inSync(replicas)));
      }
      return new Safe(spec, storage, replicas, settings);
    }

    static int inSync(int replicas) {
      return replicas < TopicFindings.REPLICAS ? 1 : replicas / 2 + 1;
    }

    /**
     * This topic, then with fewer and fewer settings, for clusters that let clients set only some.
     */
    List<Safe> choices() {
      List<Safe> choices = new ArrayList<>(List.of(this));
      if (settings.size() > 1) {
        settings.forEach(
            (name, value) -> choices.add(new Safe(spec, storage, replicas, Map.of(name, value))));
      }
      choices.add(new Safe(spec, storage, replicas, Map.of()));
      return choices;
    }

    Safe withLimit(long bytes) {
      Map<String, String> more = new TreeMap<>(settings);
      more.put(LARGEST, Long.toString(bytes));
      return new Safe(spec, storage, replicas, more);
    }

    boolean covers(Safe wanted) {
      return settings.entrySet().containsAll(wanted.settings.entrySet());
    }

    NewTopic topic() {
      Map<String, String> all = new TreeMap<>(settings);
      storage.retention().ifPresent(time -> all.put(RETENTION, "" + time.toMillis()));
      return new NewTopic(spec.topic(), spec.lanes(), (short) replicas).configs(all);
    }

    @Override
    public String toString() {
      return "%d lanes, %d replicas, %s".formatted(spec.lanes(), replicas, settings);
    }
  }

  /** Creates the topic, and waits until each partition has a leader that answers. */
  Provisioning provide(TopicSpec spec, TopicStorage storage, Mode mode) {
    long end = System.nanoTime() + patience.toNanos();
    Optional<TopicDescription> found = find(spec.topic());
    Optional<Safe> made =
        found.isEmpty() && mode == Mode.MAKE ? create(spec, storage) : Optional.empty();
    if (mode == Mode.MAKE) {
      found = await(spec.topic(), found, end);
    }
    int lanes = found.map(one -> one.partitions().size()).orElse(spec.lanes());
    if (mode == Mode.MAKE && lanes == spec.lanes()) {
      awaitLeaders(spec, end);
    }
    List<Part> parts = new ArrayList<>();
    if (made.isPresent() || found.isEmpty()) {
      Safe safe = made.orElseGet(() -> Safe.of(spec, storage, replicas(spec, storage)));
      parts.add(Part.absent(mode, "topic " + spec.topic(), safe.toString()));
      String of = " of topic " + spec.topic();
      storage
          .replicas()
          .ifPresent(count -> parts.add(Part.absent(mode, "replication factor" + of, "" + count)));
      storage
          .retention()
          .ifPresent(
              time -> parts.add(Part.absent(mode, "retention" + of, time.toMillis() + " ms")));
      if (made.isPresent() && !safe.covers(Safe.of(spec, storage, safe.replicas))) {
        parts.addAll(comparedSettings(spec.topic(), safe.replicas));
      }
    } else {
      parts.addAll(compared(spec, storage, found.get()));
    }
    return new Provisioning(spec.topic(), lanes, parts);
  }

  /**
   * Compares an existing topic with the wanted one. More replicas, and a higher number of them in
   * sync, are accepted.
   */
  private List<Part> compared(TopicSpec spec, TopicStorage storage, TopicDescription found) {
    String topic = "topic " + spec.topic();
    int wanted = replicas(spec, storage);
    List<Part> parts = new ArrayList<>();
    int lanes = found.partitions().size();
    parts.add(Part.compared(topic, Plural.of(spec.lanes(), "lane"), Plural.of(lanes, "lane")));
    int replicas = TopicFindings.replicas(found);
    parts.add(atLeast("replication factor of " + topic, wanted, replicas));
    parts.addAll(comparedSettings(spec.topic(), wanted));
    storage.retention().ifPresent(time -> parts.add(comparedRetention(spec.topic(), time)));
    return parts;
  }

  private Part comparedRetention(String topic, Duration time) {
    String what = "retention of topic " + topic;
    String wanted = time.toMillis() + " ms";
    return settings
        .apply(topic)
        .value()
        .flatMap(all -> all.text(RETENTION))
        .map(found -> Part.compared(what, wanted, found + " ms"))
        .orElseGet(() -> unreported(what, wanted));
  }

  private List<Part> comparedSettings(String name, int replicas) {
    String topic = "topic " + name;
    int inSync = Safe.inSync(replicas);
    Fact<KafkaSettings> read = settings.apply(name);
    if (read.value().isEmpty()) {
      String wanted = UNCLEAN + " false, " + MIN_IN_SYNC + " " + inSync;
      return List.of(new Part("settings of " + topic, State.UNREAD, wanted, read.why()));
    }
    KafkaSettings all = read.value().get();
    return List.of(
        all.text(UNCLEAN)
            .map(on -> Part.compared(UNCLEAN + " of " + topic, "false", on))
            .orElseGet(() -> unreported(UNCLEAN + " of " + topic, "false")),
        all.number(MIN_IN_SYNC)
            .map(least -> atLeast(MIN_IN_SYNC + " of " + topic, inSync, least))
            .orElseGet(() -> unreported(MIN_IN_SYNC + " of " + topic, "" + inSync)));
  }

  private static Part unreported(String what, String wanted) {
    return new Part(what, State.UNREAD, wanted, "this broker does not report it");
  }

  private static Part atLeast(String what, long wanted, long found) {
    return Part.compared(what, "" + wanted, "" + (found > wanted ? wanted : found));
  }

  private int replicas(TopicSpec spec, TopicStorage storage) {
    return storage.replicas().orElseGet(() -> possibleReplicas(spec));
  }

  private int possibleReplicas(TopicSpec spec) {
    Collection<Node> brokers =
        KafkaAnswers.await(
            admin.get().describeCluster().nodes(), patience, tried("Asking for the brokers", spec));
    return Math.min(TopicFindings.REPLICAS, Math.max(1, brokers.size()));
  }

  private Optional<TopicDescription> find(String topic) {
    try {
      return Optional.of(described(topic));
    } catch (TransportException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Describes a topic.
   *
   * @throws TransportException REFUSED if it does not exist
   */
  TopicDescription described(String topic) {
    String tried = "Looking up topic " + topic + " on Kafka";
    // The look-up is retried after a change of user, since its failure would reject a send.
    return KafkaAnswers.repeated(
        KafkaVerdicts::isChangeOfUser,
        patience,
        () -> KafkaAnswers.await(lookups.topic(topic), patience, tried));
  }

  /**
   * Creates a topic with as many replicas as the cluster allows. The cluster decides, not the
   * number of listed brokers: one that is being restarted is not listed, but takes replicas too.
   *
   * @return what was created; empty if another client created it at the same time
   */
  private Optional<Safe> create(TopicSpec spec, TopicStorage storage) {
    Optional<Integer> requested = storage.replicas();
    if (requested.isPresent()) {
      return create(Safe.of(spec, storage, requested.get()));
    }
    for (int replicas = TopicFindings.REPLICAS; ; replicas--) {
      try {
        return create(Safe.of(spec, storage, replicas));
      } catch (TransportException e) {
        if (replicas == 1 || !(e.getCause() instanceof InvalidReplicationFactorException)) {
          throw e;
        }
      }
    }
  }

  private Optional<Safe> create(Safe wanted) {
    String topic = wanted.spec.topic();
    String tried =
        tried("Creating a topic with " + Plural.of(wanted.spec.lanes(), "lane"), wanted.spec);
    Optional<TransportException> refusal = Optional.empty();
    List<Safe> choices = new ArrayList<>(wanted.choices());
    limitForCopies(topic).ifPresent(bytes -> choices.add(0, wanted.withLimit(bytes)));
    for (Safe each : choices) {
      try {
        KafkaAnswers.await(admin.get().createTopics(List.of(each.topic())).all(), patience, tried);
        LOG.info("Created topic {}: {}", topic, each);
        refusal.ifPresent(
            why ->
                LOG.warn("The cluster refused other settings of topic {}: {}", topic, reason(why)));
        return Optional.of(each);
      } catch (TransportException e) {
        if (e.getCause() instanceof TopicExistsException) {
          LOG.debug("Another client created topic {} at the same time", topic);
          return Optional.empty();
        }
        if (!(e.getCause() instanceof PolicyViolationException)
            && !(e.getCause() instanceof InvalidConfigurationException)) {
          throw e;
        }
        refusal = refusal.or(() -> Optional.of(e));
      }
    }
    throw refusal.orElseThrow();
  }

  /**
   * The message size that a dead-letter topic needs. Empty for other topics, or if the limit of the
   * source topic cannot be read.
   */
  private Optional<Long> limitForCopies(String topic) {
    return Optional.ofNullable(origins.get(topic))
        .flatMap(origin -> settings.apply(origin).value())
        .flatMap(ofOrigin -> ofOrigin.number(LARGEST))
        .map(bytes -> Math.min(Integer.MAX_VALUE, bytes + SafeSettings.COPY_HEADROOM_BYTES));
  }

  private static String reason(TransportException refusal) {
    return Objects.requireNonNull(refusal.getCause()).toString();
  }

  /** Repeats the request, since not every broker knows a new topic yet. */
  private Optional<TopicDescription> await(
      String topic, Optional<TopicDescription> known, long end) {
    Optional<TopicDescription> found = known;
    while (found.isEmpty()) {
      found = find(topic);
      if (found.isEmpty() && !KafkaAnswers.waitABit(end)) {
        break;
      }
    }
    return found;
  }

  /**
   * A producer that writes while partitions are being created can get its sequence numbers wrong
   * and lose its batches to the delivery timeout (KAFKA-15591).
   */
  void awaitLeaders(TopicSpec spec, long end) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    for (int lane = 0; lane < spec.lanes(); lane++) {
      wanted.put(new TopicPartition(spec.topic(), lane), OffsetSpec.latest());
    }
    String tried = tried("Waiting for leaders", spec);
    KafkaAnswers.onceKnown(
        Duration.ofNanos(end - System.nanoTime()),
        () -> {
          Duration left = Duration.ofNanos(Math.max(1, end - System.nanoTime()));
          return KafkaAnswers.await(admin.get().listOffsets(wanted).all(), left, tried);
        });
  }

  private static String tried(String what, TopicSpec spec) {
    return "%s for topic %s on Kafka".formatted(what, spec.topic());
  }
}
