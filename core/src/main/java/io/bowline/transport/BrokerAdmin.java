// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Internal;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * Administration of a broker: topics, groups, backlog and settings. Thread-safe; each call may wait
 * for the broker.
 */
public interface BrokerAdmin {

  /**
   * Creates a durable topic with its groups and its dead-letter topic, as far as they do not exist.
   * Existing ones are never changed or deleted; differences are returned with both values.
   *
   * @throws TransportException REFUSED if the topic cannot be created, or exists with fewer lanes,
   *     or with more on a broker whose topics cannot {@link #grow(String, int) grow}; UNKNOWN if
   *     the broker did not answer
   */
  default Provisioning ensure(TopicSpec topic) {
    return ensure(topic, TopicStorage.defaults());
  }

  /**
   * Creates a topic as {@link #ensure(TopicSpec)} does, with this retention and these replicas.
   * What the broker cannot apply is returned as a difference.
   *
   * @throws IllegalArgumentException if dead letters have a retention, but no topic
   */
  default Provisioning ensure(TopicSpec topic, TopicStorage storage) {
    storage.requireConsistentWith(topic);
    Provisioning made = provide(topic, storage, Mode.MAKE);
    int lanes = made.lanes();
    if (lanes > topic.lanes() && growable().isPresent()) {
      made = provisionWithExistingLaneCount(topic, made, Mode.MAKE);
    } else if (lanes != topic.lanes()) {
      throw new TransportException(
          Verdict.REFUSED,
          "The number of lanes of topic %s is %d, not %d: request %d, or use another topic. "
                  .formatted(topic.topic(), lanes, topic.lanes(), lanes)
              + (growable().isPresent()
                  ? "For more lanes see bowline grow, or admin().grow"
                  : "It cannot change, because keys would move between lanes"));
    }
    Provisioning all = provisionDeadLetterTopic(topic, storage, made, Mode.MAKE);
    WatermarkTopics.specFor(topic).ifPresent(side -> tryCreateWatermarkTopic(topic, side));
    return all;
  }

  /** The messages do not depend on that topic. A consumer that lacks it says so. */
  private void tryCreateWatermarkTopic(TopicSpec topic, TopicSpec side) {
    try {
      if (needsWatermarkTopic(topic.topic())) {
        var _ =
            provide(side, TopicStorage.defaults().retention(WatermarkTopics.RETENTION), Mode.MAKE);
      }
    } catch (TransportException failure) {
      LoggerFactory.getLogger(BrokerAdmin.class)
          .debug("Topic {} is not created", side.topic(), failure);
    }
  }

  /**
   * Whether {@link #ensure} creates a topic for the watermarks of relays beside this one. False by
   * default.
   *
   * @hidden for Bowline's transports
   */
  @Internal
  default boolean needsWatermarkTopic(String topic) {
    return false;
  }

  /**
   * Returns what {@link #ensure} would create, and the differences of what exists. Changes nothing.
   *
   * @throws TransportException UNKNOWN if the broker did not answer; REFUSED if it does not permit
   *     the question
   */
  default Provisioning plan(TopicSpec topic) {
    return plan(topic, TopicStorage.defaults());
  }

  /**
   * Compares a topic as {@link #plan(TopicSpec)} does, and its retention and replicas too.
   *
   * @throws IllegalArgumentException if dead letters have a retention, but no topic
   */
  default Provisioning plan(TopicSpec topic, TopicStorage storage) {
    storage.requireConsistentWith(topic);
    Provisioning found = provide(topic, storage, Mode.LOOK);
    boolean grown = found.lanes() > topic.lanes() && growable().isPresent();
    return provisionDeadLetterTopic(
        topic,
        storage,
        grown ? provisionWithExistingLaneCount(topic, found, Mode.LOOK) : found,
        Mode.LOOK);
  }

  /**
   * For a topic with more lanes than requested: keeps that difference, and creates or compares the
   * other parts for the lanes that it has.
   */
  private Provisioning provisionWithExistingLaneCount(
      TopicSpec topic, Provisioning firstResult, Mode mode) {
    List<Provisioning.Part> parts = new ArrayList<>(firstResult.parts());
    List<String> known = parts.stream().map(Provisioning.Part::what).toList();
    provide(topic.lanes(firstResult.lanes()), mode).parts().stream()
        .filter(part -> !known.contains(part.what()))
        .forEach(parts::add);
    return new Provisioning(topic.topic(), firstResult.lanes(), parts);
  }

  private Provisioning provisionDeadLetterTopic(
      TopicSpec topic, TopicStorage storage, Provisioning mainTopicResult, Mode mode) {
    return topic
        .deadLetterSpec()
        .map(dead ->
            mainTopicResult.withPartsOf(
                provisionWithAnyLaneCount(dead, storage.deadLetterStorage(), mode)))
        .orElse(mainTopicResult);
  }

  /**
   * Creates or compares a topic, and accepts an existing one with any number of lanes, as is
   * allowed for a dead-letter topic.
   */
  private Provisioning provisionWithAnyLaneCount(TopicSpec topic, TopicStorage storage, Mode mode) {
    Provisioning found = provide(topic, storage, mode);
    return found.lanes() == topic.lanes()
        ? found
        : provide(topic.lanes(found.lanes()), storage, mode);
  }

  /**
   * Creates one topic with its groups, or only compares them; {@link #ensure} and {@link #plan} use
   * it. For transports. If the topic exists with another number of lanes, only that difference is
   * returned and nothing is created.
   *
   * @throws TransportException REFUSED if it cannot be created or read; UNKNOWN if the broker did
   *     not answer
   */
  Provisioning provide(TopicSpec topic, Mode mode);

  /**
   * For transports that can apply a retention or replicas; each requested one must be a part of the
   * result. By default they are returned as differences.
   */
  default Provisioning provide(TopicSpec topic, TopicStorage storage, Mode mode) {
    return storage.reportSettingsAsUnsupported(provide(topic, mode));
  }

  /**
   * Gives a topic more lanes while it is in use, and keeps the order of each key. It takes 2 min on
   * Kafka, in which producers move to the new lanes without being stopped. After a failure or an
   * interrupt, call it again. Run one growth of a topic at a time.
   *
   * <p>Messages that are stored already stay in their lanes, and a new lane waits until the group
   * has finished those of its keys: this does not drain a backlog.
   *
   * <p>The switch delays sends by up to 2 s, and a producer that starts during it cannot send while
   * an old lane is offline. Finish an interrupted growth within {@code offsets.retention.minutes}.
   *
   * @param lanes a multiple of the present number, at most {@value TopicSpec#MAX_LANES}
   * @return the growth, which is DONE
   * @throws TransportException REFUSED as by {@link #planGrowth}, before anything has changed;
   *     UNKNOWN if the broker did not answer, or the thread was interrupted
   */
  default Growth grow(String topic, int lanes) {
    Duration settle = growable().map(Growable::settleTime).orElse(Duration.ZERO);
    return grow(topic, lanes, settle, (_, _) -> {});
  }

  /**
   * Grows a topic as {@link #grow(String, int)} does, and reports the progress.
   *
   * @param settleTime how long producers get to move. One that takes longer keeps its own order,
   *     but its successor may overtake it
   * @param progress is called by this thread at each step and about once a second, with what is
   *     left of the settle time. If it throws, the growth stops, and can be repeated
   * @throws IllegalArgumentException if the settle time is negative
   */
  default Growth grow(
      String topic, int lanes, Duration settleTime, BiConsumer<Growth, Duration> progress) {
    if (settleTime.isNegative()) {
      throw new IllegalArgumentException("The settle time is negative: " + settleTime);
    }
    Growth planned = planGrowth(topic, lanes);
    return new TopicGrowthRunner(growable().orElseThrow(), topic)
        .runRemainingSteps(planned, settleTime, progress);
  }

  /**
   * Returns the growth that {@link #grow(String, int)} would begin or continue; it is DONE if the
   * topic has these lanes already. Changes nothing.
   *
   * @throws TransportException REFUSED for fewer lanes, a number that is no multiple, a compacted
   *     topic, a missing permission, another growth under way, or a broker whose topics cannot
   *     grow; UNKNOWN if the broker did not answer
   */
  default Growth planGrowth(String topic, int lanes) {
    Growable broker =
        growable()
            .orElseThrow(() ->
                new TransportException(
                    Verdict.REFUSED,
                    "Topic %s cannot grow on this transport: use a new topic with more lanes"
                        .formatted(topic)));
    return new TopicGrowthRunner(broker, topic).plan(lanes);
  }

  /**
   * For transports: the {@linkplain Transport#capability capability} to add lanes to a topic that
   * is in use. Empty by default.
   */
  default Optional<Growable> growable() {
    return Optional.empty();
  }

  /**
   * Makes a group read an existing queue of RabbitMQ from now on, as {@code
   * queue.TOPIC/GROUP=QUEUE} in the address does. It holds for this connection, and changes nothing
   * on the broker. Call it before the group's consumers start. In memory, the topic stands for the
   * queue.
   *
   * @param topic the exchange that feeds the queue, or the queue's own name
   * @throws TransportException REFUSED if the broker has no named queues, or another queue is named
   *     for this topic and group
   * @hidden for the listeners of Spring
   */
  @Internal
  default void useQueue(String topic, String group, String queue) {
    throw new TransportException(
        Verdict.REFUSED,
        "Group %s cannot read the queue %s, since this broker has no named queues: name a topic"
            .formatted(group, queue));
  }

  /**
   * The names of all topics, except internal ones of the broker. On RabbitMQ and RocketMQ, which
   * have other resources too, these are the topics that Bowline created. Each has the {@linkplain
   * #spellings spelling} that the broker stores.
   *
   * @throws TransportException REFUSED if this connection cannot list them; UNKNOWN if the broker
   *     did not answer
   */
  default List<String> topics() {
    throw new TransportException(Verdict.REFUSED, "This transport cannot list topics: name them");
  }

  /**
   * The names that mean the same topic or group as this one, including itself. RocketMQ stores a
   * dot as two dashes, so there {@code orders.dead} and {@code orders--dead} are one topic. The
   * first spelling is the same for all of them, and is the one to show to people. By default a name
   * has no other spelling. Does not ask the broker.
   */
  default List<String> spellings(String name) {
    return List.of(name);
  }

  /**
   * Counts the messages that a group has not acknowledged. Changes nothing. A group that has
   * acknowledged nothing has a backlog of all retained messages, since a new group starts with the
   * oldest one. On a broker that does not list groups, such as Kafka, that includes groups that do
   * not exist. Numbers are never guessed: the {@linkplain Backlog#quality quality} says how exact
   * they are, and the page of each transport says why. Waits for the broker at most the connect
   * timeout.
   *
   * @throws TransportException REFUSED if the topic does not exist, or the group does not on
   *     brokers that create groups, or this connection cannot count; UNKNOWN if the broker did not
   *     answer
   */
  default Backlog backlog(String topic, String group) {
    throw new TransportException(
        Verdict.REFUSED,
        "This transport cannot count the backlog of topic %s for group %s: use the broker's own tools"
            .formatted(topic, group));
  }

  /**
   * Whether the broker knows a group. Where groups need not be created, a misspelled name has a
   * {@link #backlog} too. Changes nothing.
   *
   * @throws TransportException as {@link #backlog}
   */
  default boolean knowsGroup(String topic, String group) {
    // Backlog throws if there is no such group.
    return backlog(topic, group).messages() >= 0;
  }

  /**
   * The {@link #backlog} with its age, also if that must be read from the first unacknowledged
   * message of each lane, as on Kafka. For tools, since it may cost a connection. The age is empty
   * if it cannot be read.
   *
   * @throws TransportException as {@link #backlog}
   */
  default Backlog backlogWithAge(String topic, String group) {
    return backlog(topic, group);
  }

  /**
   * The groups that read a topic, sorted, also those without a running member. Changes nothing.
   *
   * @throws TransportException REFUSED if this connection cannot list them; UNKNOWN if the broker
   *     did not answer
   */
  default List<String> groups(String topic) {
    throw new TransportException(
        Verdict.REFUSED, "This transport cannot list the groups of topic " + topic);
  }

  /**
   * The {@link #groups(String) groups} of each of these topics, in fewer requests where the broker
   * allows that.
   *
   * @throws TransportException as {@link #groups(String)} for any of them
   */
  default Map<String, List<String>> groupsByTopic(List<String> topics) {
    return topics.stream().distinct().collect(Collectors.toMap(topic -> topic, this::groups));
  }

  /**
   * Whether a consumer of the group is connected for this topic. One that has died counts until the
   * broker notices. Changes nothing.
   *
   * @return an unknown fact if the broker does not report members, as on RocketMQ and by default
   * @throws TransportException as {@link #backlog}
   */
  default Fact<Boolean> hasMembers(String topic, String group) {
    return Fact.unknown(
        "this transport cannot list the members of a group", "see the broker's own tools");
  }

  /**
   * Whether a member of the group may hold messages that the {@link #backlog} leaves out. Only
   * transports whose backlog is {@linkplain Backlog.Quality#AT_LEAST a lower bound} implement it;
   * false by default. Changes nothing.
   *
   * @throws TransportException as {@link #backlog}
   */
  default boolean holdsUncounted(String topic, String group) {
    return false;
  }

  /**
   * Whether all queues of a group are in service. One that is not may count as empty in the {@link
   * #backlog}, as a queue without a leader does on RabbitMQ. Only transports for such a broker
   * implement it; true by default. Changes nothing.
   *
   * @return an unknown fact if this connection cannot find out
   * @throws TransportException as {@link #backlog}
   */
  default Fact<Boolean> areQueuesInService(String topic, String group) {
    return Fact.of(true);
  }

  /**
   * Whether the broker applies a group's filter to messages that are already stored, so that it
   * could drop a replayed dead letter because of its tag. A replay then sends the group {@linkplain
   * io.bowline.message.DeadLetterHeaders#REPLAY_FOR a copy of its own} of each letter that has a
   * tag. False by default. Changes nothing.
   */
  default boolean filtersStoredMessages() {
    return false;
  }

  /**
   * Opens the {@link #backlog} of a group for reading, without joining or creating the group. The
   * caller closes the cursor.
   *
   * @return empty if the broker delivers only to members, as RabbitMQ does and by default; or if
   *     the group does not exist on a broker that creates groups
   * @throws TransportException REFUSED if the topic does not exist or may not be read; UNKNOWN if
   *     the broker did not answer
   */
  default Optional<BacklogCursor> browse(String topic, String group) {
    return Optional.empty();
  }

  /**
   * Opens all messages that a topic retains for reading. On Kafka this needs no permission for any
   * group. The caller closes the cursor. By default it is the backlog of a group that has never
   * read.
   *
   * @return empty if the broker needs a group to read a topic, as RabbitMQ and RocketMQ do
   * @throws TransportException as {@link #browse(String, String)}
   */
  default Optional<BacklogCursor> browse(String topic) {
    return browse(topic, "bowline-browse");
  }

  /**
   * Whether a group has an unacknowledged message that was stored longer ago than this. Changes
   * nothing.
   *
   * @return unknown if the broker does not report the age of messages
   * @throws TransportException as {@link #backlog}
   */
  default Fact<Boolean> unreadFor(String topic, String group, Duration minAge) {
    Backlog left = backlog(topic, group);
    if (left.messages() == 0) {
      return Fact.of(false);
    }
    return left.age()
        .map(age -> Fact.of(age.compareTo(minAge) > 0))
        .orElseGet(() ->
            Fact.unknown(
                "the broker does not report the age of its messages",
                "see the metric bowline.consumer.held.age of the group's members"));
  }

  /**
   * Audits a topic: what the broker's settings and its current state mean for the durability of its
   * messages. Changes nothing. What cannot be read, for example without the permission, is a
   * finding too.
   *
   * @throws TransportException REFUSED if the topic does not exist; UNKNOWN if the broker did not
   *     answer
   */
  default TopicAudit audit(String topic) {
    Finding.Check check = Finding.Check.critical("settings", "topic " + topic);
    Finding unread =
        check.unverifiable(
            "this transport cannot read settings", "check them with the broker's own tools");
    return new TopicAudit(topic, Durability.UNVERIFIED, List.of(unread));
  }

  /**
   * Identifies the cluster, for transports. If it is empty, as by default, a change from or to this
   * broker is not noticed, and {@code bowline move} refuses it. What the user may not read is left
   * out.
   *
   * @throws TransportException if the broker cannot be reached
   */
  default Optional<Cluster> cluster() {
    return Optional.empty();
  }

  /**
   * The size in bytes above which this connection cannot send a message to a topic, which need not
   * exist yet. A limit that cannot be read may be lower. Empty if none is known, as by default.
   *
   * @throws TransportException UNKNOWN if the broker did not answer
   */
  default OptionalLong maxMessageBytes(String topic) {
    return OptionalLong.empty();
  }

  /**
   * The versions that the broker reveals, by the name of the part, as text for a report. Empty by
   * default.
   *
   * @throws TransportException REFUSED if they may not be read; UNKNOWN if the broker did not
   *     answer
   */
  default Map<String, String> versions() {
    return Map.of();
  }
}
