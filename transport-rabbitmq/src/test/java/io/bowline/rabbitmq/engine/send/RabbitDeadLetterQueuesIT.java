// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.RabbitManagement.Rights;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.testkit.Patience;
import io.bowline.transport.Loss;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.LetterRetentionLookup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters and replays reach their own group, although any queue would confirm them. */
final class RabbitDeadLetterQueuesIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String dead = topic + "-dead";
  private final String queue = RabbitNames.queue(topic, "mail", 0);
  private final Bowline bowline = Patience.connect(env.server().address());

  @AfterEach
  void close() {
    bowline.close();
    env.close();
  }

  @Test
  void aConsumerCreatesTheQueueOfItsReplayAlsoAfterItWasDeleted() throws IOException {
    ensure("billing");
    failing(bowline);
    assertEquals(0, letters("mail"));
    env.plain().queueDelete(RabbitNames.queue(dead, "mail.replay", 0));

    send(Message.to(topic));
    awaitLetters("billing", 1);

    assertEquals(Map.of(Fate.OTHER_GROUP, 1L), replay(bowline, "billing").counts());
    assertEquals(Map.of(Fate.REPLAYED, 1L), replay(bowline, "mail").counts());
  }

  @Test
  void aDeletedQueueOfLettersIsReportedAsALossUntilAReplayHasReportedIt() throws IOException {
    ensure("mail");
    assertEquals(List.of(), lossesOfASummary());
    env.plain().queueDelete(RabbitNames.queue(dead, "mail.replay", 0));

    try (Bowline restarted = Patience.connect(env.server().address())) {
      failing(restarted);
    }

    assertEquals(List.of(Gap.Cause.DELETION), lossesOfASummary());
    assertEquals(List.of(Gap.Cause.DELETION), lossesOfASummary());
    assertEquals(1, replay(bowline, "mail").losses().size());
    assertEquals(List.of(), lossesOfASummary());
  }

  @Test
  void onlyATtlThatSparesTheGroupsOwnQueuesIsTheChosenRetentionOfItsLetters() {
    ensure("mail");
    LetterRetentionLookup lookup = (LetterRetentionLookup) bowline.admin();
    assertEquals(Optional.empty(), lookup.findChosenRetention(dead, topic, "mail"));

    env.management().policy(topic, "^" + dead, "{\"message-ttl\":864000000}");
    Patience.until(
        "the TTL of the letters counts",
        () ->
            lookup
                .findChosenRetention(dead, topic, "mail")
                .equals(Optional.of(Duration.ofDays(10))));

    String otherQueues = "^(?!" + dead + ")" + topic;
    env.management().policy(topic + "-work", otherQueues, "{\"max-length\":1000}");
    Patience.until(
        "it does not if another policy could hide it from the group's queues",
        () -> lookup.findChosenRetention(dead, topic, "mail").isEmpty());
  }

  private List<Gap.Cause> lossesOfASummary() {
    return bowline.replay(dead, "mail").summary(Patience.limit()).losses().stream()
        .map(Loss::cause)
        .toList();
  }

  @Test
  @Tag("long")
  void aConsumerThatMayNotCreateThatQueueStartsOnlyOnceItExists() {
    ensure("billing");
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups("mail"));
    try (Bowline limited = connect(new Rights("^$", "^" + dead, "^" + topic))) {
      TransportException refused = assertThrows(TransportException.class, () -> failing(limited));
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertTrue(refused.toString().contains("with group mail.replay"), refused::toString);

      ensure("mail");
      failing(limited);
      send(Message.to(topic));
      awaitLetters("mail", 1);
    }
  }

  @Test
  void aUserWhoSeesNoPolicyAndMayNotWriteBackFetchesNoLetter() {
    ensure("mail");
    send(uncheckedLetter());
    try (Bowline limited = connect(new Rights("^$", "^$", "^" + topic))) {
      TransportException refused =
          assertThrows(
              TransportException.class,
              () -> limited.replay(dead, "mail").summary(Patience.limit()));
      assertTrue(refused.toString().contains("write permission on that"), refused::toString);
    }
  }

  @Test
  void aUserWhoSeesNoPolicyAndMayNotBindTheQueueFetchesNoLetter() throws IOException {
    ensure("mail");
    send(uncheckedLetter());
    try (Bowline limited = connect(new Rights("^$", "^" + dead + "$", "^" + topic))) {
      TransportException refused = assertThrows(TransportException.class, () -> look(limited));
      assertTrue(refused.toString().contains("write permission on that"), refused::toString);
    }
    String letters = RabbitNames.queue(dead, "mail.replay", 0);
    List<Boolean> redelivered = new CopyOnWriteArrayList<>();
    env.plain()
        .basicConsume(
            letters, (_, got) -> redelivered.add(got.getEnvelope().isRedeliver()), _ -> {});
    Patience.until("the letter arrives", () -> !redelivered.isEmpty());
    assertEquals(List.of(false), redelivered);
  }

  @Test
  void aLookWritesBackToItsOwnQueueAloneAndKeepsTheTags() throws IOException {
    ensure("billing", "mail");
    String listener = env.plain().queueDeclare().getQueue();
    env.plain().queueBind(listener, dead, "0");
    ReliableConsumer failing = failing(bowline);
    send(Message.to(topic).key("key"));
    send(Message.to(topic).key("key").tag("9999"));
    env.plain().queueBind(queue, topic, "invoice.sent");
    env.plain().basicPublish(topic, "invoice.sent", null, new byte[1]);
    awaitLetters("mail", 3);
    failing.close();

    try (Bowline blind = connectWithoutManagement()) {
      assertEquals(3, look(blind));
      assertEquals(3, look(blind));
    }

    assertEquals(3, letters("billing"));
    assertEquals(3, env.plain().messageCount(listener));
    assertEquals(3, replay(bowline, "mail").replayed());
    List<String> tags = new CopyOnWriteArrayList<>();
    bowline.consumer(topic, "mail").start(got -> tags.add(got.tag().orElse("none")));
    Patience.until("all are handled", () -> tags.size() == 3, () -> tags);
    assertEquals(Set.of("none", "9999", "invoice.sent"), Set.copyOf(tags));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplaySendsALetterThatALookLeftTwiceOnceAndOthersOfItsIdToo(boolean hasKey)
      throws IOException {
    ensure("mail");
    Message letter =
        (hasKey ? Message.to(dead).key("key") : Message.to(dead))
            .id("one")
            .header(DeadLetterHeaders.GROUP, "mail")
            .header(DeadLetterHeaders.TOPIC, topic)
            .header(DeadLetterHeaders.AT, "2026-01-01T00:00:00Z")
            .header(DeadLetterHeaders.POSITION, "1");
    send(letter);
    try (Bowline blind = connectWithoutManagement()) {
      assertEquals(1, look(blind));
    }
    send(letter); // as if the look had not acknowledged it
    send(letter.body(new byte[1]));
    send(letter.header(DeadLetterHeaders.POSITION, "2"));

    ReplayReport report = replay(bowline, "mail");

    assertEquals(Map.of(Fate.REPLAYED, 3L), report.counts());
    assertTrue(report.complete(), report::toString);
    assertEquals(3, env.plain().messageCount(queue));
    awaitLetters("mail", 0);
  }

  private long look(Bowline operator) {
    return operator.replay(dead, "mail").summary(Patience.limit()).letters();
  }

  private Bowline connectWithoutManagement() {
    return Patience.connect(env.server().address().split("[?]", -1)[0]);
  }

  /** When a group got the queue of its replay, in relation to its letter. */
  enum Created {
    BEFORE,
    AFTER,
    NEVER
  }

  @ParameterizedTest
  @EnumSource
  void aLetterThatWasSentUncheckedEndsUpOnceInTheQueueOfItsGroup(Created created) {
    ensure(created == Created.BEFORE ? new String[] {"billing", "mail"} : new String[] {"billing"});
    send(uncheckedLetter());
    if (created == Created.AFTER) {
      ensure("mail");
    }

    assertTrue(replay(bowline, "billing").complete());
    assertTrue(replay(bowline, "billing").complete());

    awaitLetters("billing", 0);
    assertEquals(1, letters("mail"));
  }

  @Test
  void aReplayLeavesTheLettersOfOtherGroupsInAQueueThatTheyShare() throws IOException {
    env.plain().queueDeclare(dead, true, false, false, Map.of());
    String names = "&queue.%1$s=%1$s&queue.%1$s/billing.replay=%1$s".formatted(dead);
    try (Bowline named = Patience.connect(env.server().address() + names)) {
      named.producer("old").open().send(uncheckedLetter()).join();
      for (int run = 0; run < 2; run++) {
        assertEquals(Map.of(Fate.OTHER_GROUP, 1L), replay(named, "billing").counts());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"topic", "direct", "headers", "Bowline's"})
  void aReplayReachesAQueueThatGotTheOriginalFromAnotherExchange(String type) throws IOException {
    String elsewhere = letterFromAnotherExchange(type);

    assertEquals(1, replay(bowline, "mail").replayed());

    assertEquals(0, env.plain().messageCount(elsewhere));
    List<Optional<String>> tags = new CopyOnWriteArrayList<>();
    ReliableConsumer consumer = bowline.consumer(topic, "mail").start(got -> tags.add(got.tag()));
    Patience.until("it is handled", () -> !tags.isEmpty());
    consumer.close();
    assertEquals(List.of(Optional.of("invoice.sent")), tags);
  }

  @Test
  @Tag("long")
  void aLetterStaysIfTheUserMayNeitherBindItsQueueNorWriteToIt() throws IOException {
    String elsewhere = letterFromAnotherExchange("topic");
    try (Bowline limited = connect(new Rights("^" + dead, "^" + topic, "^" + topic))) {
      ReplayReport report = replay(limited, "mail");
      assertEquals(Map.of(Fate.REFUSED, 1L), report.counts());
      assertTrue(report.warnings().toString().contains("amq.default"), report::toString);
    }
    assertEquals(0, env.plain().messageCount(elsewhere));
    awaitLetters("mail", 1);
  }

  @Test
  void aLetterStaysIfOnlyOtherGroupsHaveQueues() throws IOException {
    ensure("billing", "mail");
    send(uncheckedLetter());
    env.plain().queueDelete(queue);

    ReplayReport report = replay(bowline, "mail");

    assertEquals(Map.of(Fate.REFUSED, 1L), report.counts());
    assertTrue(report.warnings().toString().contains(queue), report::toString);
    awaitLetters("mail", 1);
  }

  /** Returns the queue of the topic's alternate exchange. */
  private String letterFromAnotherExchange(String type) throws IOException {
    Channel plain = env.plain();
    String alternate = topic + "-unrouted";
    String legacy = topic + "-legacy";
    plain.exchangeDeclare(alternate, "fanout", true);
    String elsewhere = plain.queueDeclare().getQueue();
    plain.queueBind(elsewhere, alternate, "");
    if (type.equals("Bowline's")) {
      ensure("mail");
    } else {
      plain.exchangeDeclare(topic, type, true, false, Map.of("alternate-exchange", alternate));
      plain.queueDeclare(queue, true, false, false, Map.of());
      bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("mail.replay"));
    }
    plain.exchangeDeclare(legacy, "topic", true);
    plain.queueBind(queue, legacy, "invoice.*");
    ReliableConsumer consumer = failing(bowline);
    plain.basicPublish(legacy, "invoice.sent", null, new byte[1]);
    awaitLetters("mail", 1);
    consumer.close();
    return elsewhere;
  }

  /** As a consumer sends it that does not look for the queue. */
  private Message uncheckedLetter() {
    return Message.to(dead)
        .key("key")
        .header(DeadLetterHeaders.GROUP, "mail")
        .header(DeadLetterHeaders.TOPIC, topic);
  }

  private Bowline connect(Rights rights) {
    env.management().addUser(topic, "secret", rights);
    return Patience.connect(
        "rabbitmq://%s:secret@%s".formatted(topic, env.config().address().hosts(5672).getFirst()));
  }

  private void ensure(String... groups) {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(groups).deadLetters(dead));
  }

  private void send(Message message) {
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      producer.send(message).join();
    }
  }

  private ReliableConsumer failing(Bowline service) {
    return service
        .consumer(topic, "mail")
        .deadLetters(dead)
        .start(_ -> {
          throw new Unprocessable("no template");
        });
  }

  private ReplayReport replay(Bowline operator, String group) {
    return operator.replay(dead, group).all().run(Patience.limit());
  }

  private long letters(String group) {
    return bowline.admin().backlog(dead, TopicSpec.replayGroup(group)).messages();
  }

  private void awaitLetters(String group, int count) {
    Patience.until(
        count + " letters wait for " + group, () -> letters(group) == count, () -> letters(group));
  }
}
