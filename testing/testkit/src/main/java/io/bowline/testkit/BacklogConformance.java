// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.testkit.engine.broker.BreakableBroker;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests what tools read of a broker: the backlog of a group, and the list of topics. */
abstract class BacklogConformance extends SharingConformance {
  private Backlog readBacklog(TopicAndGroups place) {
    return env().transport().admin().backlog(place.topic(), place.group());
  }

  /**
   * Waits until the group's backlog has the expected number of messages, since a broker may count
   * with a delay.
   */
  private void awaitBacklog(TopicAndGroups place, long expectedMessageCount) {
    env()
        .await(
            expectedMessageCount + " to be left",
            () -> readBacklog(place).messages() == expectedMessageCount,
            () -> readBacklog(place));
  }

  private static void assertLaneBacklogsIfReported(Map<Integer, Long> expected, Backlog backlog) {
    if (!backlog.lanes().isEmpty()) {
      assertEquals(expected, backlog.lanes(), backlog::toString);
    }
  }

  @Test
  final void whatNobodyReadIsLeft() {
    TopicAndGroups place = env().createTopic(3);
    assertEquals(0, readBacklog(place).messages());
    env().sendTextsAndConfirm(place, 0, "a", "b", "c");
    env().sendTextsAndConfirm(place, 2, "d");
    awaitBacklog(place, 4);
    assertLaneBacklogsIfReported(Map.of(0, 3L, 1, 0L, 2, 1L), readBacklog(place));
    assertEquals(place.topic(), readBacklog(place).topic());
    assertEquals(place.group(), readBacklog(place).group());
  }

  @Test
  final void whatIsAcceptedIsLeftNoMore() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    env().sendTextsAndConfirm(place, 1, "c");
    awaitBacklog(place, 3);
    env().awaitTexts(env().startAcceptingMember(place), "a", "b", "c");
    awaitBacklog(place, 0);
    assertLaneBacklogsIfReported(Map.of(0, 0L, 1, 0L), readBacklog(place));
  }

  @Test
  final void whatAMemberHoldsIsCountedOrSaidToBeLeftOut() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b", "c");
    RecordingGroupMember holder = env().startNonAckingMember(place);
    env().awaitTexts(holder, "a", "b", "c");
    Backlog held = readBacklog(place);
    boolean whole = held.quality() == Quality.EXACT || held.quality() == Quality.AT_MOST;
    assertTrue(held.messages() <= 3 && (!whole || held.messages() == 3), held::toString);
    holder.close();
    awaitBacklog(place, 3);
  }

  @Test
  final void eachGroupHasABacklogOfItsOwn() {
    TopicAndGroups place = env().createTopic(1, 2);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    env().awaitTexts(env().startAcceptingMember(place), "a", "b");
    awaitBacklog(place, 0);
    awaitBacklog(place.withGroup(place.groups().get(1)), 2);
  }

  @Test
  final void askingTakesNothingAway() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    awaitBacklog(place, 2);
    awaitBacklog(place, 2);
    env().awaitTexts(env().startAcceptingMember(place), "a", "b");
  }

  @Test
  final void theAgeOfTheOldestIsTrueOrNotTold() {
    TopicAndGroups place = env().createTopic(1);
    long sent = System.nanoTime();
    env().sendTextsAndConfirm(place, 0, "a");
    long stored = System.nanoTime();
    awaitBacklog(place, 1);
    long old = shortTimeout().dividedBy(2).toNanos();
    env().await("it to grow old", () -> System.nanoTime() - stored > old, () -> "a young one");
    long asked = System.nanoTime();
    OptionalLong age = readBacklog(place).age().stream().mapToLong(Duration::toNanos).findFirst();
    if (age.isPresent()) {
      long slack = shortTimeout().dividedBy(4).toNanos();
      assertTrue(age.getAsLong() >= asked - stored - slack, "younger than it is: " + age);
      assertTrue(age.getAsLong() <= System.nanoTime() - sent + slack, "older than it is: " + age);
    }
    env().awaitTexts(env().startAcceptingMember(place), "a");
    awaitBacklog(place, 0);
    assertTrue(readBacklog(place).age().isEmpty(), "nothing has no age");
  }

  @Test
  final void aMissingTopicHasNoBacklogAndIsNotMade() {
    TopicAndGroups nowhere =
        new TopicAndGroups(BrokerTestEnvironment.uniqueTopicName(), List.of("unknown"));
    for (int time = 0; time < 2; time++) {
      TransportException refused =
          assertThrows(TransportException.class, () -> readBacklog(nowhere));
      assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      assertTrue(String.valueOf(refused.getMessage()).contains(nowhere.topic()), refused::toString);
    }
  }

  @Test
  final void aGroupThatIsNotThereIsRefusedOrHasAll() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    TopicAndGroups stranger = place.withGroup(place.topic() + "-stranger");
    for (int time = 0; time < 2; time++) {
      try {
        assertEquals(2, readBacklog(stranger).messages());
      } catch (TransportException refused) {
        assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
        String said = String.valueOf(refused.getMessage());
        assertTrue(said.contains(stranger.group()), said);
      }
    }
  }

  @Test
  @ResourceLock(BROKER)
  final void aBrokerThatHangsIsNotWaitedForLong() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    TransportConfig hasty =
        fixture().config().connectTimeout(shortTimeout()).confirmTimeout(shortTimeout());
    Transport transport = env().retryUntilAnswered("a connection", () -> env().connect(hasty));
    Supplier<Backlog> question = () -> transport.admin().backlog(place.topic(), place.group());
    assertEquals(0, env().retryUntilAnswered("a backlog", question).messages());
    broker.pause();
    TransportException failure =
        env()
            .callExpectingNoBlock(
                "Asking a paused broker",
                broker::heal,
                () -> assertThrows(TransportException.class, question::get));
    assertFalse(failure.verdict() == Verdict.REFUSED, failure::toString);
  }

  /**
   * Tools and patterns read a topic by its listed name, which a broker may spell differently. With
   * another id, a replayed message would take effect twice.
   */
  @Test
  final void aMessageHasTheSameIdUnderTheListedNameOfItsTopic() {
    BrokerAdmin admin = env().transport().admin();
    for (String ending : List.of("orders.dead", "orders--eu.dead")) {
      String prefix = BrokerTestEnvironment.uniqueTopicName() + "_";
      String topic = prefix + ending;
      List<String> groups = List.of(prefix + "billing");
      admin.ensure(new TopicSpec(topic, 1, groups));
      env()
          .sendByNewProducer(
              "shop", List.of(Message.to(topic).key("anna").id("order-1").text("a")));

      String listed = awaitListedTopic(prefix);
      RecordingGroupMember member = env().startAcceptingMember(new TopicAndGroups(listed, groups));
      env().awaitTexts(member, "a");

      assertEquals(
          "order-1", member.latestArrival("a").delivery().asReceived().id(), "in " + listed);
      assertTrue(admin.spellings(listed).contains(topic), listed + " is no spelling of " + topic);
    }
  }

  /** Skips the test if the transport cannot list topics. */
  private String awaitListedTopic(String prefix) {
    Supplier<Optional<String>> listed =
        () ->
            env().transport().admin().topics().stream()
                .filter(name -> name.startsWith(prefix))
                .findAny();
    try {
      env().await("the topic to be listed", () -> listed.get().isPresent(), listed);
    } catch (TransportException unlisted) {
      assumeTrue(unlisted.verdict() != Verdict.REFUSED, unlisted::getMessage);
      throw unlisted;
    }
    return listed.get().orElseThrow();
  }

  @Test
  final void afterASearchEachGroupGetsTheSameMessagesInTheSameOrder() {
    TopicAndGroups place = env().createTopic(2, 2);
    List<String[]> textsByLane =
        List.of(SampleMessages.numberedTexts("a", 3), SampleMessages.numberedTexts("b", 3));
    env().sendTextsAndConfirm(place, 0, textsByLane.get(0));
    env().sendTextsAndConfirm(place, 1, textsByLane.get(1));
    String[] all = textsByLane.stream().flatMap(Stream::of).toArray(String[]::new);
    place.groups().forEach(group -> awaitBacklog(place.withGroup(group), all.length));

    searchBacklog(place, all);

    for (String group : place.groups()) {
      RecordingGroupMember member = env().startAcceptingMember(place.withGroup(group));
      env().awaitTexts(member, all);
      for (String[] texts : textsByLane) {
        List<String> sent = List.of(texts);
        assertEquals(sent, member.receivedTexts().stream().filter(sent::contains).toList(), group);
      }
    }
  }

  /** Reads a backlog as a search does: by a cursor, or else as a member that accepts nothing. */
  private void searchBacklog(TopicAndGroups place, String... texts) {
    BrokerAdmin admin = env().transport().admin();
    Optional<BacklogCursor> opened = admin.browse(place.topic(), place.group());
    if (opened.isEmpty()) {
      try (RecordingGroupMember searcher = env().startNonAckingMember(place)) {
        env().awaitTexts(searcher, texts);
      }
      awaitBacklog(place, texts.length);
      return;
    }
    try (BacklogCursor cursor = opened.get()) {
      assertEquals(Set.of(texts), readTimesByText(cursor).keySet());
    }
  }

  /** Reads a cursor to its end, and returns when the broker stored each message. */
  private Map<String, Optional<Instant>> readTimesByText(BacklogCursor cursor) {
    Map<String, Optional<Instant>> found = new HashMap<>();
    env()
        .await(
            "the end of the cursor",
            () -> {
              for (Delivery delivery : cursor.next(Duration.ofMillis(50))) {
                Received message = delivery.asReceived();
                found.put(message.text(), cursor.storedAt(message));
              }
              return cursor.isAtEnd();
            },
            () -> found);
    return found;
  }

  /** A transport may keep the defaults: it need not know times, nor seek by them. */
  @Test
  final void aSearchSeesHealthyQueuesAndEachMessageOfARangeOfTime() {
    TopicAndGroups place = env().createTopic(1);
    BrokerAdmin admin = env().transport().admin();
    Supplier<Optional<Boolean>> inService =
        () -> admin.areQueuesInService(place.topic(), place.group()).value();
    env().await("an empty queue to be in service", () -> inService.get().orElse(true), inService);
    Stream.of("a", "b", "c").forEach(text -> env().sendTextsAndConfirm(place, 0, text));
    awaitBacklog(place, 3);
    Optional<Map<String, Optional<Instant>>> all = readRange(place, null, null);
    if (all.isEmpty()) {
      return;
    }
    assertEquals(Set.of("a", "b", "c"), all.get().keySet());
    Optional<Instant> stored = all.get().getOrDefault("b", Optional.empty());
    stored.ifPresent(
        at -> assertEquals(0, Duration.between(at, Instant.now()).toDays(), "stored at " + at));

    // A message without a time belongs to every range.
    Instant since = stored.orElse(Instant.EPOCH);
    Instant until = since.plusMillis(1);
    Stream.of(
            readRange(place, since, until),
            readRange(place, since, null),
            readRange(place, null, until))
        .map(Optional::orElseThrow)
        .forEach(
            found -> assertEquals(stored, found.get("b"), "b, among " + found + " at " + since));
  }

  /** Reads a range of time; empty if the transport cannot read a topic from its start. */
  private Optional<Map<String, Optional<Instant>>> readRange(
      TopicAndGroups place, @Nullable Instant since, @Nullable Instant until) {
    BrokerAdmin admin = env().transport().admin();
    try (BacklogCursor cursor = admin.browse(place.topic(), place.group()).orElse(null)) {
      if (cursor == null || !tryRewind(cursor)) {
        return Optional.empty();
      }
      cursor.narrowToTime(since, until);
      return Optional.of(readTimesByText(cursor));
    }
  }

  private static boolean tryRewind(BacklogCursor cursor) {
    try {
      cursor.rewind(null);
      return true;
    } catch (TransportException failure) {
      assertEquals(Verdict.REFUSED, failure.verdict(), failure::toString);
      return false;
    }
  }
}
