// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static io.bowline.testkit.engine.ReplayFixture.LONG;
import static io.bowline.testkit.engine.ReplayFixture.dead;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.MessageShed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Replays that reach the group that failed, and no other; through a broker in memory. */
class ReplayToGroupTest {
  private final ReplayFixture fixture = new ReplayFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void addMailer() {
    fixture.bowline.admin().ensure(TopicSpec.of("orders").lanes(4).groups("mailer"));
  }

  /** The messages that a group handles of all that are stored. */
  private List<Received> handled(String topic, String group) {
    List<Received> handled = new CopyOnWriteArrayList<>();
    try (ReliableConsumer consumer = fixture.bowline.consumer(topic, group).start(handled::add)) {
      Patience.until("all are read", () -> fixture.broker.unaccepted(topic, consumer.group()) == 0);
    }
    return handled;
  }

  private List<String> ids(String topic, String group) {
    return handled(topic, group).stream().map(Received::id).toList();
  }

  @Test
  void otherGroupsSkipAReplayByDefault() {
    addMailer();
    fixture.send(dead("a", "k"), dead("b", "k"));
    assertEquals(List.of(), fixture.replay().all().run(LONG).warnings());
    fixture.send(Message.to("orders").id("c").key("k"));
    assertEquals(List.of("a", "b", "c"), ids("orders", "billing"));
    assertEquals(List.of("c"), ids("orders", "mailer"));
  }

  @Test
  void aReplayToAllWarnsOfOtherGroups() {
    fixture.send(dead("a", "k"));
    assertEquals(List.of(), fixture.replay().all().toAllGroups().dryRun().run(LONG).warnings());
    addMailer();
    List<String> warnings = fixture.replay().all().toAllGroups().run(LONG).warnings();
    assertTrue(
        warnings.getFirst().contains("to orders also reaches the groups [mailer]"),
        warnings::toString);
    assertEquals(List.of("a"), ids("orders", "mailer"));
  }

  @Test
  void itsDeadLetterCanBeReplayedToAll() {
    addMailer();
    fixture.send(dead("a", "k"));
    fixture.replay().all().onlyToGroup().run(LONG);
    try (ReliableConsumer failing =
        fixture.consumer(_ -> {
          throw new Unprocessable("still wrong");
        })) {
      Patience.until("it is dead", () -> fixture.broker.unaccepted("orders", failing.group()) == 0);
    }
    assertFalse(
        fixture.broker.stored("dead").get(1).headers().containsKey(DeadLetterHeaders.REPLAY_FOR));
    assertEquals(1, fixture.replay().all().toAllGroups().run(LONG).replayed());
    assertEquals(List.of("a"), ids("orders", "mailer"));
  }

  /** As a service does that forwards all headers, and the replay of a released version. */
  @Test
  void aCopiedRestrictionExcludesNoGroup() {
    addMailer();
    fixture.send(dead("a", "k"));
    fixture.replay().all().onlyToGroup().run(LONG);
    Map<String, String> headers = handled("orders", "billing").getFirst().headers();
    Message copy = Message.to("orders").key("k").headers(headers);
    fixture.send(copy.id("forwarded"));
    try (ReliableProducer released = fixture.bowline.producer("billing.replay").open()) {
      released.send(copy.id("replayed").header(DeadLetterHeaders.REPLAY_RUN, "later")).join();
    }
    assertEquals(List.of("forwarded", "replayed"), ids("orders", "mailer"));
  }

  @Test
  void aGroupSkipsOnlyTheCopyThatItsOwnReplaySentForTheOthers() {
    addMailer();
    Message copy =
        Message.to("orders")
            .key("k")
            .header(DeadLetterHeaders.REPLAY_NOT_FOR, "billing first")
            .header(DeadLetterHeaders.REPLAY_RUN, "first");
    fixture.send(copy.id("forwarded"));
    try (ReliableProducer replay = fixture.bowline.producer("billing.replay").open()) {
      replay.send(copy.id("for-others")).join();
      replay.send(copy.id("again").header(DeadLetterHeaders.REPLAY_RUN, "later")).join();
    }

    assertEquals(List.of("forwarded", "again"), ids("orders", "billing"));
    assertEquals(List.of("forwarded", "for-others", "again"), ids("orders", "mailer"));
  }

  @Test
  void aReplayToOneGroupAndToAllIsRefused() {
    fixture.send(dead("a", "k"));
    assertThrows(
        IllegalStateException.class,
        () -> fixture.replay().all().onlyToGroup().toAllGroups().run(LONG));
    assertEquals(1, fixture.deadLetters());
  }

  /** Versions up to 1.10.0 left the topic of the first failure in the letter of the second. */
  @Test
  void aLetterWithOnlyAnEarlierTopicStaysUntilATopicOfItsGroupIsNamed() {
    fixture.bowline.admin().ensure(TopicSpec.of("refunds").lanes(1).groups("billing"));
    fixture.bowline.admin().ensure(TopicSpec.of("mails").lanes(1).groups("mailer"));
    fixture.send(dead("a", "k").header(DeadLetterHeaders.DEATHS, "2"));

    ReplayReport unnamed = fixture.replay().all().run(LONG);
    assertEquals(Map.of(Fate.NO_ORIGIN, 1L), unnamed.counts());
    assertTrue(unnamed.warnings().getFirst().contains("--to-topic"), unnamed::toString);
    assertThrows(TransportException.class, () -> fixture.replay().all().toTopic("mails").run(LONG));

    assertEquals(1, fixture.replay().all().toTopic("refunds").run(LONG).replayed());
    assertEquals(
        List.of("orders"),
        handled("refunds", "billing").stream().map(Received::originalTopic).toList());
  }

  @Test
  void aLetterWithOnlyAnEarlierTopicCanGoToAllGroupsOfThatTopic() {
    addMailer();
    fixture.send(dead("a", "k").header(DeadLetterHeaders.DEATHS, "2"));

    fixture.replay().all().toTopic("orders").toAllGroups().run(LONG);

    assertFalse(
        handled("orders", "mailer").getFirst().headers().containsKey(DeadLetterHeaders.TOPIC));
  }

  @Test
  void aMessageWithTheHeadersOfALetterReturnsToTheTopicOnWhichItFailed() {
    fixture.bowline.admin().ensure(TopicSpec.of("refunds").lanes(1).groups("billing"));
    fixture.send(Message.to("refunds").id("refund").headers(dead("a", "k").headers()));
    try (ReliableConsumer failing =
        fixture
            .bowline
            .consumer("refunds", "billing")
            .deadLetters("dead")
            .start(_ -> {
              throw new Unprocessable("down");
            })) {
      Patience.until(
          "it is dead", () -> fixture.broker.unaccepted("refunds", failing.group()) == 0);
    }

    assertEquals(1, fixture.replay().all().run(LONG).replayed());

    assertEquals(List.of("refund"), ids("refunds", "billing"));
    assertEquals(List.of(), fixture.ids("orders"));
  }

  @Test
  void listenersOfTheDeadLetterTopicSkipALetterThatWasWrittenBack() {
    fixture.bowline.admin().ensure(TopicSpec.of("dead").lanes(4).groups("marking", "billing"));
    fixture.send(dead("a", "k"), dead("b", "k"));

    fixture.replay().ids(Set.of("b")).discard(LONG);

    assertEquals(List.of("a", "b"), ids("dead", "marking"));
    assertEquals(List.of("a", "b"), ids("dead", "billing"));
    assertEquals(List.of("a"), ids("dead", "billing.replay"));
  }

  @Test
  void aDryRunWarnsOfLettersThatAnInboxMayHaveForgotten() {
    fixture.send(
        dead("old", "k").header(DeadLetterHeaders.AT, "2020-01-01T00:00:00Z"), dead("new", "k"));

    assertEquals(List.of(), fixture.replay().ids(Set.of("new")).dryRun().run(LONG).warnings());
    ReplayReport all = fixture.replay().all().dryRun().run(LONG);
    assertTrue(all.warnings().getFirst().contains("from 2020-01-01T00:00:00Z"), all::toString);
  }

  private static Message shed(String id) {
    return dead(id, id).header(DeadLetterHeaders.EXCEPTION, MessageShed.class.getName());
  }

  @Test
  void aShedMessageReturnsOnlyToItsGroup() {
    addMailer();
    fixture.send(shed("a"));
    ReplayReport report = fixture.replay().all().toAllGroups().run(LONG);
    assertEquals(List.of(), report.warnings());
    assertEquals(Map.of(Fate.REPLAYED, 1L), report.counts());
    assertEquals(List.of("a"), ids("orders", "billing"));
    assertEquals(List.of(), ids("orders", "mailer"));
  }

  @Test
  void aGroupDoesNotShedItsOwnReplay() {
    CountDownLatch peakEnded = new CountDownLatch(1);
    List<String> handled = new CopyOnWriteArrayList<>();
    fixture.send(Message.to("orders").id("slow").key("slow"));
    CompletableFuture<BacklogAlert> high = new CompletableFuture<>();
    try (ReliableConsumer consumer =
        fixture
            .bowline
            .consumer("orders", "billing")
            .lagEvery(Duration.ofMillis(10))
            .onBacklog(BacklogPolicy.above(0), high::complete)
            .shed(BacklogPolicy.above(0), message -> message.id().equals("minor"), "dead")
            .start(message -> {
              handled.add(message.id());
              peakEnded.await();
            })) {
      Patience.until("the backlog is high", () -> high.isDone() && handled.contains("slow"));
      fixture.send(Message.to("orders").id("minor").key("minor"));
      Patience.until("it is shed", () -> fixture.deadLetters() == 1);
      assertEquals(1, fixture.replay().all().run(LONG).replayed());
      Patience.until("it is handled", () -> handled.contains("minor"));
      assertTrue(consumer.backlogAdvice().isPresent(), "the backlog is still high");
      peakEnded.countDown();
    }
  }
}
