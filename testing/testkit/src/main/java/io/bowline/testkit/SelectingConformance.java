// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which messages a group receives with tag filters, and where a new group starts to read. */
abstract class SelectingConformance extends CopyingConformance {
  /**
   * How many consecutive messages a test filters out: more than a broker scans for one request, and
   * more than the test's consumers keep in memory.
   */
  private static final int CONSECUTIVE_FILTERED_MESSAGES = 3_000;

  /** A running consumer, and the tags that it has handled. */
  private record TagRecordingConsumer(ReliableConsumer consumer, List<String> handledTags) {}

  private ConsumerBuilder consumerBuilder(TopicAndGroups place) {
    return new ConsumerBuilder(env().defaultConnection(), place.topic(), place.group());
  }

  private TagRecordingConsumer startRecordingConsumer(ConsumerBuilder builder) {
    List<String> tags = new CopyOnWriteArrayList<>();
    ReliableConsumer consumer = builder.start(message -> tags.add(tagOf(message)));
    env().addCleanup(consumer::close);
    return new TagRecordingConsumer(consumer, tags);
  }

  private static String tagOf(Received message) {
    return message.tag().orElse("");
  }

  /**
   * Sends one message for each tag, all with the same key. An empty tag stands for a message
   * without a tag.
   */
  private void sendWithTags(TopicAndGroups place, List<String> tags) {
    Message plain = Message.to(place.topic()).key("k");
    env()
        .sendByNewProducer(
            "shop", tags.stream().map(tag -> tag.isEmpty() ? plain : plain.tag(tag)).toList());
  }

  private void awaitExactlyTheseTags(TagRecordingConsumer reader, String... tags) {
    env()
        .await(
            List.of(tags).toString(),
            () -> reader.handledTags.size() >= tags.length,
            reader::handledTags);
    assertEquals(List.of(tags), reader.handledTags);
    assertEquals(List.of(), reader.consumer.gaps());
  }

  /**
   * Checks that the gap store records no missing sequence number. Once the consumer is closed, the
   * store also has the gaps that were only suspected, which the consumer's own list omits.
   */
  private static void assertNoGapStored(GapStore store, TopicAndGroups place) {
    List<ChainState> chains =
        store.read(place.topic(), place.group()).values().stream().flatMap(List::stream).toList();
    assertFalse(chains.isEmpty(), "no numbers were checked");
    chains.forEach(chain -> assertEquals(List.of(), chain.missing()));
  }

  private void awaitBacklog(String topic, String group, long expectedMessageCount) {
    env()
        .await(
            "a backlog of " + expectedMessageCount,
            () ->
                env().transport().admin().backlog(topic, group).messages() == expectedMessageCount,
            () -> env().transport().admin().backlog(topic, group));
  }

  @Test
  final void aGroupHandlesOnlyItsTagsAndMissesNoOthers() {
    TopicAndGroups place = env().createTopic(1, 2);
    sendWithTags(
        place,
        List.of(
            "order.paid", "user.new", "", "order", "order.paid.late", "user.old", "order.paid"));

    GapStore store = new InMemoryGapStore();
    TopicAndGroups other = place.withGroup(place.groups().get(1));
    TagRecordingConsumer exact =
        startRecordingConsumer(consumerBuilder(place).tags("order.paid", "user.old"));
    TagRecordingConsumer checking =
        startRecordingConsumer(consumerBuilder(other).tags("order.paid").gapStore(store));

    awaitExactlyTheseTags(exact, "order.paid", "user.old", "order.paid");
    awaitExactlyTheseTags(checking, "order.paid", "order.paid");
    place.groups().forEach(group -> awaitBacklog(place.topic(), group, 0));
    Stream.of(exact, checking).parallel().forEach(reader -> reader.consumer.close());
    assertNoGapStored(store, other);
  }

  @Test
  @Tag("long")
  final void aLongRunOfOtherTagsIsPassedAndAcknowledged() {
    TopicAndGroups place = env().createTopic(1, 2);
    List<String> tags =
        new ArrayList<>(Collections.nCopies(2 * CONSECUTIVE_FILTERED_MESSAGES, "user.new"));
    tags.set(CONSECUTIVE_FILTERED_MESSAGES, "order.paid");
    sendWithTags(place, tags);

    for (int i = 0; i < 2; i++) {
      String group = place.groups().get(i);
      ConsumerBuilder small =
          consumerBuilder(place.withGroup(group)).maxInMemory(100, 1 << 20).maxSpan(200);
      TagRecordingConsumer reader =
          startRecordingConsumer(small.tags(i == 0 ? "order.paid" : "order.*"));
      awaitExactlyTheseTags(reader, "order.paid");
      awaitBacklog(place.topic(), group, 0);
      Health health = reader.consumer.health();
      assertEquals(Health.Status.UP, health.status(), health::reason);
      awaitExactlyTheseTags(reader, "order.paid");
    }
  }

  @Test
  @Tag("long")
  final void aReplayToTheGroupKeepsItsTagAndPassesAChangedFilter() {
    TopicAndGroups place = env().createTopic(1);
    ReplayBuilder replay = deadLetterAndPrepareReplay(place, "order.paid", List.of("order.paid"));

    TagRecordingConsumer changed = startRecordingConsumer(consumerBuilder(place).tags("user.new"));
    sendWithTags(place, List.of("order.paid", "user.new"));
    awaitExactlyTheseTags(changed, "user.new");
    replay.onlyToGroup().run(fixture().patience());
    awaitExactlyTheseTags(changed, "user.new", "order.paid");
  }

  @Test
  final void aReplayPassesTheNewFilterOfItsGroupAndReachesEachGroupOnce() {
    TopicAndGroups place = env().createTopic(1, 2);
    ReplayBuilder replay = deadLetterAndPrepareReplay(place, "#", List.of("dropped", "", "kept"));
    TagRecordingConsumer changed =
        startRecordingConsumer(consumerBuilder(place).tags("kept", "now"));
    TagRecordingConsumer other =
        startRecordingConsumer(
            consumerBuilder(place.withGroup(place.groups().get(1))).tags("dropped", "now"));
    sendWithTags(place, List.of("now"));
    awaitExactlyTheseTags(changed, "now");

    assertEquals(3, replay.toAllGroups().run(fixture().patience()).replayed());

    sendWithTags(place, List.of("now"));
    env()
        .await(
            "the last message",
            () -> changed.handledTags.lastIndexOf("now") > 0,
            changed::handledTags);
    assertEquals(List.of("now", "dropped", "", "kept", "now"), changed.handledTags);
    awaitExactlyTheseTags(other, "dropped", "now", "dropped", "now");
    Stream.of(changed, other).parallel().forEach(reader -> reader.consumer.close());
  }

  @Test
  @Tag("long")
  final void aReplayPassesAFilterThatIsSetAfterIt() {
    TopicAndGroups place = env().createTopic(1);
    deadLetterAndPrepareReplay(place, "#", List.of("order.paid")).run(fixture().patience());
    awaitExactlyTheseTags(
        startRecordingConsumer(consumerBuilder(place).tags("user.new")), "order.paid");
  }

  /**
   * Sends messages with the given tags, lets a consumer with the given filter dead-letter them, and
   * returns a builder for their replay.
   */
  private ReplayBuilder deadLetterAndPrepareReplay(
      TopicAndGroups place, String tagFilter, List<String> tags) {
    String dead = place.topic() + "-dead";
    String letters = TopicSpec.replayGroup(place.group());
    env().transport().admin().ensure(TopicSpec.of(dead).lanes(1).groups(letters));
    sendWithTags(place, tags);
    ReliableConsumer failing =
        consumerBuilder(place)
            .tags(tagFilter)
            .deadLetters(dead)
            .start(_ -> {
              throw new Unprocessable("not today");
            });
    env().addCleanup(failing::close);
    awaitBacklog(dead, letters, tags.size());
    failing.close();
    return new ReplayBuilder(env().defaultConnection(), dead, place.group())
        .quiet(shortTimeout())
        .all();
  }

  /**
   * Waits until the broker counts the messages stored so far, and returns the topic with a group
   * that does not exist yet.
   */
  private TopicAndGroups awaitBacklogAndNameNewGroup(TopicAndGroups place, int storedMessageCount) {
    awaitBacklog(place.topic(), place.group(), storedMessageCount);
    return place.withGroup(place.group() + "-new");
  }

  /**
   * Runs a call that sets where a new group starts to read, and skips the test if the transport
   * does not support that.
   */
  private static <T> T startOrSkipIfUnsupported(Supplier<T> start) {
    try {
      return start.get();
    } catch (TransportException refused) {
      String said = String.valueOf(refused.getMessage());
      assumeFalse(said.contains("This transport cannot choose where group"), said);
      throw refused;
    }
  }

  private boolean setStartPositionIfNew(TopicAndGroups place, Optional<Instant> startTime) {
    return startOrSkipIfUnsupported(() ->
        TransportCapabilityLookup.groupStarting(env().transport())
            .start(place.subscriptionSpec(), startTime));
  }

  @Test
  final void onlyANewGroupStartsAtTheNewestMessage() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "old");
    TopicAndGroups fresh = awaitBacklogAndNameNewGroup(place, 1);

    assertTrue(setStartPositionIfNew(fresh, Optional.empty()));
    env().transport().admin().ensure(new TopicSpec(place.topic(), 2, fresh.groups()));
    env().sendTextsAndConfirm(place, 0, "new");
    env().sendTextsAndConfirm(place, 1, "first of its lane");
    awaitBacklog(place.topic(), place.group(), 3);
    assertFalse(
        TransportCapabilityLookup.groupStarting(env().transport())
            .start(fresh.subscriptionSpec(), Optional.empty()));

    awaitBacklog(place.topic(), fresh.group(), 2);
  }

  @Test
  @Tag("long")
  final void skippedMessagesAreNoGapAndARestartSkipsNoMore() {
    TopicAndGroups place = env().createTopic(1);
    Message message = Message.to(place.topic()).key("k");
    GapStore store = new InMemoryGapStore();
    try (ReliableProducer producer =
        new ProducerBuilder(env().defaultConnection(), "shop").open()) {
      producer.send(message.tag("old")).join();
      TopicAndGroups fresh = awaitBacklogAndNameNewGroup(place, 1);
      startOrSkipIfUnsupported(
              () -> startRecordingConsumer(consumerBuilder(fresh).fromNewest().gapStore(store)))
          .consumer
          .close();
      producer.send(message.tag("while away")).join();

      TagRecordingConsumer again =
          startRecordingConsumer(consumerBuilder(fresh).fromNewest().gapStore(store));
      producer.send(message.tag("later")).join();

      awaitExactlyTheseTags(again, "while away", "later");
      again.consumer.close();
      assertNoGapStored(store, fresh);
    }
  }

  /**
   * Checks that a new group can start reading at a given time. The test assumes that the clocks of
   * broker and test differ by less than a quarter of a second. Delays only widen that margin: the
   * time is chosen after the old messages are confirmed, and has passed before the new one is sent.
   */
  @Test
  @Tag("long")
  final void aNewGroupStartsAtATime() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "old");
    env().sendTextsAndConfirm(place, 1, "old and last of its lane");
    Instant time = Instant.now().plusMillis(250);
    env().await("the time", () -> Instant.now().isAfter(time.plusMillis(250)), Instant::now);
    env().sendTextsAndConfirm(place, 0, "new");
    TopicAndGroups fresh = awaitBacklogAndNameNewGroup(place, 3);

    assertTrue(setStartPositionIfNew(fresh, Optional.of(time)));

    env().sendTextsAndConfirm(place, 1, "later");
    RecordingGroupMember member = env().startAcceptingMember(fresh);
    env().awaitTexts(member, "new", "later");
    assertEquals(Set.of("new", "later"), Set.copyOf(member.receivedTexts()));
  }
}
