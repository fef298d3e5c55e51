// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.Audited;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.NumberedTestMessages;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TopicAuditor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests dead letters and replay, with Bowline's own consumer and the transport under test on a real
 * broker.
 *
 * <pre>{@code
 * final class KafkaDeadLettersIT extends DeadLetterConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 */
public abstract class DeadLetterConformance extends Conformance {
  private static final int LANES = 4;
  private static final int KEYS = 6;
  private static final int MESSAGES_PER_KEY = 5;
  private static final NumberedTestMessages NUMBERED_MESSAGES = new NumberedTestMessages(KEYS);
  private static final int MIN_LETTERS_PER_LANE = 40;
  private static final int EARLY_END_LETTER_NUMBER = LANES * MIN_LETTERS_PER_LANE;
  private static final int EARLY_END_TOTAL_LETTERS = EARLY_END_LETTER_NUMBER + 200;

  /**
   * So many dead letters that a replay leaves the unselected ones in place. With few dead letters,
   * it writes the unselected ones to their topic again.
   */
  private static final int LETTERS_ABOVE_REWRITE_LIMIT = 1_100;

  private static final String TAG = "order.paid";

  /** Lets a subclass run these tests against its broker. */
  protected DeadLetterConformance() {}

  /** A topic, the group that reads it, and the topic of its dead letters. */
  private record TestTopics(Connected broker, String topic, String group, String deadLetterTopic) {
    ReliableConsumer startConsumer(Handler handler) {
      return new ConsumerBuilder(broker, topic, group).deadLetters(deadLetterTopic).start(handler);
    }
  }

  private TestTopics createTopics() {
    String topic = BrokerTestEnvironment.uniqueTopicName();
    String group = topic + "-g";
    String dead = topic + "-dead";
    Connected broker = env().defaultConnection();
    broker.transport().admin().ensure(new TopicSpec(topic, LANES, List.of(group)));
    String reader = ReplayBuilder.reader(group);
    broker.transport().admin().ensure(new TopicSpec(dead, LANES, List.of(reader)));
    return new TestTopics(broker, topic, group, dead);
  }

  private ReplayBuilder newReplay(TestTopics setup) {
    return new ReplayBuilder(setup.broker, setup.deadLetterTopic, setup.group)
        .quiet(shortTimeout());
  }

  private ReplayReport runReplay(ReplayBuilder replay) {
    return replay.run(fixture().patience());
  }

  /**
   * Creates topics, sends five messages for each of six keys, and lets a consumer dead-letter them
   * all. The texts are "0" to "29", and message i has the key number i mod 6.
   */
  private TestTopics produceDeadLetters() {
    TestTopics setup = createTopics();
    env()
        .sendByNewProducer(
            "shop",
            NUMBERED_MESSAGES.messages(setup.topic, 0, KEYS * MESSAGES_PER_KEY).stream()
                .map(message -> message.tag(TAG))
                .toList());
    deadLetterAll(setup, KEYS * MESSAGES_PER_KEY);
    return setup;
  }

  private void deadLetterAll(TestTopics setup, int count) {
    ReliableConsumer consumer =
        setup.startConsumer(_ -> {
          throw new Unprocessable("not today");
        });
    closeAfterDeadLetters(setup, consumer, count, () -> true);
  }

  /**
   * Closes a consumer once it has stored this many dead letters and the condition is true. An
   * earlier close would return failed messages to the broker, which might then also redeliver
   * settled ones that follow in the lane.
   */
  private void closeAfterDeadLetters(
      TestTopics setup,
      ReliableConsumer consumer,
      int deadLetterCount,
      BooleanSupplier extraCondition) {
    BrokerAdmin admin = setup.broker.transport().admin();
    String reader = ReplayBuilder.reader(setup.group);
    try {
      env()
          .await(
              deadLetterCount + " dead letters",
              () ->
                  extraCondition.getAsBoolean()
                      && admin.backlog(setup.deadLetterTopic, reader).messages() >= deadLetterCount,
              () -> admin.backlog(setup.deadLetterTopic, reader));
    } finally {
      consumer.close(fixture().patience());
    }
  }

  /**
   * Runs a consumer that no longer fails, and returns the texts of this many messages. It checks
   * that no more arrive shortly after.
   */
  private List<String> consumeExactly(TestTopics setup, int count) {
    return consumeExactly(setup, count, _ -> true);
  }

  private List<String> consumeExactly(
      TestTopics setup, int count, Predicate<Received> messageFilter) {
    ConcurrentLinkedQueue<String> texts = new ConcurrentLinkedQueue<>();
    ReliableConsumer consumer =
        setup.startConsumer(message -> {
          if (messageFilter.test(message)) {
            texts.add(message.text());
          }
        });
    try {
      env().await(count + " to be handled", () -> texts.size() >= count, texts::size);
      boolean more =
          env().becomesTrueWithin(shortTimeout().dividedBy(3), () -> texts.size() > count);
      assertTrue(!more, () -> "more than " + count + " were handled: " + texts);
    } finally {
      consumer.close(fixture().patience());
    }
    return List.copyOf(texts);
  }

  @Test
  final void theLettersOfAGroupThatWasAddedLaterSurviveTheReplayOfAnother() {
    TestTopics first = createTopics();
    TestTopics later =
        new TestTopics(first.broker, first.topic, first.group + "2", first.deadLetterTopic);
    BrokerAdmin admin = first.broker.transport().admin();
    admin.ensure(new TopicSpec(later.topic, LANES, List.of(later.group)));
    env().sendByNewProducer("shop", NUMBERED_MESSAGES.messages(later.topic, 0, KEYS));
    ReliableConsumer failing =
        later.startConsumer(_ -> {
          throw new Unprocessable("not today");
        });
    closeAfterDeadLetters(first, failing, KEYS, () -> true);

    assertEquals(0, runReplay(newReplay(first).all()).replayed());

    admin.ensure(
        new TopicSpec(later.deadLetterTopic, LANES, List.of(ReplayBuilder.reader(later.group))));
    assertEquals(KEYS, runReplay(newReplay(later).all()).replayed());
  }

  @Test
  final void aListenerOfDeadLettersGetsItsOwnLetterBackAsItWas() {
    TestTopics first = createTopics();
    TestTopics listener =
        new TestTopics(first.broker, first.deadLetterTopic, first.group + "2", first.topic + "-d2");
    BrokerAdmin admin = first.broker.transport().admin();
    admin.ensure(new TopicSpec(listener.topic, LANES, List.of(listener.group)));
    admin.ensure(
        new TopicSpec(listener.deadLetterTopic, 1, List.of(ReplayBuilder.reader(listener.group))));
    env().sendByNewProducer("shop", NUMBERED_MESSAGES.messages(first.topic, 0, 1));
    deadLetterAll(first, 1);
    deadLetterAll(listener, 1);

    assertEquals(1, runReplay(newReplay(listener).all()).replayed());

    consumeExactly(
        listener,
        1,
        letter ->
            first.group.equals(letter.headers().get(DeadLetterHeaders.GROUP))
                && first.topic.equals(letter.originalTopic()));
    assertEquals(1, readCompleteSummary(first).letters());
    assertEquals(Map.of(Fate.REPLAYED, 1L), runReplay(newReplay(first).all()).counts());
  }

  @Test
  final void aReplayBringsAllBackOnceAndInTheOrderOfTheirKeys() {
    TestTopics setup = produceDeadLetters();
    ReplayReport report = runReplay(newReplay(setup).where(DeadLetterConformance::isTagged));
    assertEquals(
        Map.of(Fate.REPLAYED, (long) KEYS * MESSAGES_PER_KEY), report.counts(), report::toString);
    List<String> texts =
        consumeExactly(setup, KEYS * MESSAGES_PER_KEY, DeadLetterConformance::isTagged);
    NUMBERED_MESSAGES.assertOrderPerKey(texts);
    assertEquals(KEYS * MESSAGES_PER_KEY, texts.stream().distinct().count());
  }

  private static boolean isTagged(Received message) {
    return message.tag().equals(Optional.of(TAG));
  }

  @Test
  final void whatIsNotSelectedStaysAndNothingIsReplayedTwice() {
    TestTopics setup = produceDeadLetters();
    ReplayReport dry = runReplay(newReplay(setup).key("k1").dryRun());
    assertTrue(dry.replayed() <= MESSAGES_PER_KEY, dry::toString);
    ReplayReport one = runReplay(newReplay(setup).key("k1"));
    assertEquals(MESSAGES_PER_KEY, one.replayed(), one::toString);
    ReplayReport rest = runReplay(newReplay(setup).all());
    assertEquals((KEYS - 1) * MESSAGES_PER_KEY, rest.replayed(), rest::toString);
    List<String> texts = consumeExactly(setup, KEYS * MESSAGES_PER_KEY);
    NUMBERED_MESSAGES.assertOrderPerKey(texts);
    assertEquals(KEYS * MESSAGES_PER_KEY, texts.stream().distinct().count());
  }

  @Test
  final void aReplayThatEndsAtItsLimitKeepsTheOrderOfKeys() {
    TestTopics setup = createTopics();
    String key = SampleMessages.keyInLane("a", 0, LANES);
    String other = SampleMessages.keyInLane("b", 0, LANES);
    env().sendByNewProducer("shop", List.of(deadLetter(setup, key, 1)));
    env().sendByNewProducer("shop", List.of(deadLetter(setup, other, 0)));
    env().sendByNewProducer("shop", List.of(deadLetter(setup, key, 2)));
    awaitDeadLetterBacklog(setup, 3);
    assertEquals(End.LIMIT, runReplay(newReplay(setup).key(other).limit(1)).end());
    // A dry run shows the order in the broker, which a replay would correct by reading ahead.
    List<String> left = new ArrayList<>();
    runReplay(newReplay(setup).where(letter -> left.add(letter.text())).limit(2).dryRun());
    assertEquals(List.of("1", "2"), left);
  }

  @Test
  @Tag("long")
  final void aReplayThatEndsAtItsLimitAmongManyLettersKeepsTheOrderOfKeys() {
    assertKeyOrderSurvivesEarlyEnd(
        End.LIMIT, replay -> replay.where(DeadLetterConformance::isLetterThatEndsReplay).limit(1));
  }

  @Test
  @Tag("long")
  final void aReplayWhoseSelectionThrowsKeepsTheOrderOfKeys() {
    assertKeyOrderSurvivesEarlyEnd(
        End.TROUBLE,
        replay ->
            replay.where(letter -> {
              if (isLetterThatEndsReplay(letter)) {
                throw new IllegalStateException("thrown by the test");
              }
              return false;
            }));
  }

  @Test
  @Tag("long")
  final void anInterruptedReplayKeepsTheOrderOfKeys() {
    assertKeyOrderSurvivesEarlyEnd(
        End.TROUBLE,
        replay ->
            replay.where(letter -> {
              if (isLetterThatEndsReplay(letter)) {
                Thread.currentThread().interrupt();
              }
              return false;
            }));
  }

  private static boolean isLetterThatEndsReplay(Received letter) {
    return letter.text().equals(Integer.toString(EARLY_END_LETTER_NUMBER));
  }

  /**
   * Checks that a replay that ends early keeps the order of each key. Each lane has more dead
   * letters than a broker may deliver in one batch. The last lane has more than a replay sends at
   * once, and is far from its end when the others have reached theirs.
   */
  private void assertKeyOrderSurvivesEarlyEnd(
      End expectedEnd, UnaryOperator<ReplayBuilder> configureEarlyEnd) {
    TestTopics setup = createTopics();
    List<Message> letters = new ArrayList<>();
    for (int i = 0; i < EARLY_END_TOTAL_LETTERS; i++) {
      int lane = Math.min(i / MIN_LETTERS_PER_LANE, LANES - 1);
      letters.add(deadLetter(setup, SampleMessages.keyInLane("k" + i % KEYS, lane, LANES), i));
    }
    env().sendByNewProducer("shop", letters);
    awaitDeadLetterBacklog(setup, EARLY_END_TOTAL_LETTERS);
    ReplayReport early = runReplay(configureEarlyEnd.apply(newReplay(setup)));
    var _ = Thread.interrupted();
    assertEquals(expectedEnd, early.end(), early::toString);

    Map<String, Integer> oldest = new HashMap<>();
    runReplay(
        newReplay(setup)
            .dryRun()
            .where(letter -> {
              oldest.putIfAbsent(letter.key().orElseThrow(), Integer.valueOf(letter.text()));
              return false;
            }));
    assertTrue(
        oldest.values().stream()
            .allMatch(i -> i % MIN_LETTERS_PER_LANE < KEYS && i < EARLY_END_LETTER_NUMBER),
        () -> "The first dead letter of a key is not its oldest: " + oldest);

    ReplayReport rest = runReplay(newReplay(setup).all());
    assertEquals(EARLY_END_TOTAL_LETTERS, early.replayed() + rest.replayed(), rest::toString);
    assertEquals(0, rest.outOfOrder(), rest::toString);
    Map<String, List<Integer>> ofKeys = new HashMap<>();
    for (String text : consumeExactly(setup, EARLY_END_TOTAL_LETTERS)) {
      int i = Integer.parseInt(text);
      if (i != EARLY_END_LETTER_NUMBER) {
        String key = letters.get(i).key().orElseThrow();
        ofKeys.computeIfAbsent(key, _ -> new ArrayList<>()).add(i);
      }
    }
    ofKeys.forEach((key, all) -> assertEquals(all.stream().sorted().toList(), all, key));
  }

  /**
   * Checks that a replay restores the order of a key after an earlier replay crashed, having
   * written only the key's first two dead letters back to the dead-letter topic.
   */
  @Test
  final void aReplayRestoresTheOrderThatACrashedOneLeft() {
    TestTopics setup = createTopics();
    env().sendByNewProducer("shop", List.of(deadLetter(setup, "k", 3), deadLetter(setup, "k", 4)));
    env()
        .sendByNewProducer(
            ReplayBuilder.reader(setup.group),
            Stream.of(deadLetter(setup, "k", 1), deadLetter(setup, "k", 2))
                .map(copy -> copy.header(DeadLetterHeaders.REPLAY_RUN, "crashed"))
                .toList());
    awaitDeadLetterBacklog(setup, 4);
    ReplayReport report = runReplay(newReplay(setup).all().limit(4));
    assertEquals(List.of("1", "2", "3", "4"), consumeExactly(setup, 4), report::toString);
  }

  private static Message deadLetter(TestTopics setup, String key, int number) {
    return Message.to(setup.deadLetterTopic)
        .key(key)
        .text(Integer.toString(number))
        .header(DeadLetterHeaders.TOPIC, setup.topic)
        .header(DeadLetterHeaders.GROUP, setup.group);
  }

  /**
   * Stores dead letters whose texts and ids are "0", "1" and so on. The failure reason of every
   * third one begins with "price", and that of the others with "user".
   */
  private TestTopics storeDeadLetters(int count) {
    TestTopics setup = createTopics();
    env()
        .sendByNewProducer(
            "shop",
            IntStream.range(0, count)
                .mapToObj(i ->
                    deadLetter(setup, "k" + i % 50, i)
                        .id(Integer.toString(i))
                        .header(DeadLetterHeaders.REASON, (i % 3 == 0 ? "price " : "user ") + i))
                .toList());
    awaitDeadLetterBacklog(setup, count);
    return setup;
  }

  /**
   * Waits until the dead-letter backlog has at least this many records, since a broker may count a
   * message a moment after confirming it.
   */
  private void awaitDeadLetterBacklog(TestTopics setup, int minRecords) {
    env()
        .await(
            minRecords + " records",
            () -> deadLetterBacklog(setup) >= minRecords,
            () -> deadLetterBacklog(setup));
  }

  private static long deadLetterBacklog(TestTopics setup) {
    String reader = ReplayBuilder.reader(setup.group);
    return setup.broker.transport().admin().backlog(setup.deadLetterTopic, reader).messages();
  }

  private static boolean canBrowseDeadLetters(TestTopics setup) {
    String reader = ReplayBuilder.reader(setup.group);
    Optional<BacklogCursor> cursor =
        setup.broker.transport().admin().browse(setup.deadLetterTopic, reader);
    cursor.ifPresent(BacklogCursor::close);
    return cursor.isPresent();
  }

  /**
   * Builds a replay that never ends for lack of new messages, but only when it has read as many as
   * the broker counts.
   */
  private ReplayBuilder replayWithoutQuietTimeout(TestTopics setup) {
    return newReplay(setup).quiet(fixture().patience().multipliedBy(2));
  }

  private DeadLetterSummary readCompleteSummary(TestTopics setup) {
    DeadLetterSummary summary = replayWithoutQuietTimeout(setup).summary(fixture().patience());
    assertTrue(summary.complete(), summary::toString);
    return summary;
  }

  @Test
  final void aSummaryEndsWithoutSilenceAndChangesNothing() {
    TestTopics setup = storeDeadLetters(KEYS * MESSAGES_PER_KEY);
    BrokerAdmin admin = setup.broker.transport().admin();
    boolean known = admin.knowsGroup(setup.deadLetterTopic, ReplayBuilder.reader(setup.group));
    DeadLetterSummary summary = readCompleteSummary(setup);
    assertEquals(known, admin.knowsGroup(setup.deadLetterTopic, ReplayBuilder.reader(setup.group)));
    assertEquals(
        List.of("20 user #", "10 price #"),
        summary.causes().stream().map(cause -> cause.letters() + " " + cause.reason()).toList());
    assertEquals(KEYS * MESSAGES_PER_KEY, readCompleteSummary(setup).letters());
  }

  @Test
  final void noKindOfLookChangesTheLettersOrCreatesAGroup() {
    TestTopics setup = storeDeadLetters(KEYS * MESSAGES_PER_KEY);
    TestTopics misspelled =
        new TestTopics(setup.broker, setup.topic, setup.group + "x", setup.deadLetterTopic);
    BrokerAdmin admin = setup.broker.transport().admin();
    Duration patience = fixture().patience();
    List<Object> before = readBrokerState(setup);
    List<Object> absent = readBrokerState(misspelled);
    Map<Integer, List<String>> letters = readLetterIdsByLane(setup);

    replayWithoutQuietTimeout(setup).limit(3).read(patience, _ -> {});
    replayWithoutQuietTimeout(setup).all().dryRun().run(patience);
    replayWithoutQuietTimeout(setup).key("k1").dryRun().discard(patience);
    for (TestTopics one : List.of(setup, misspelled)) {
      String reader = ReplayBuilder.reader(one.group);
      answerOrRefusal(() -> replayWithoutQuietTimeout(one).summary(patience));
      answerOrRefusal(() -> newReplay(one).all().dryRun().run(patience));
      answerOrRefusal(() -> admin.backlogWithAge(one.deadLetterTopic, reader));
      answerOrRefusal(
          () -> TopicAuditor.audit(admin, Audited.topic(one.deadLetterTopic).groups(reader)));
    }

    assertEquals(absent, readBrokerState(misspelled));
    env()
        .await(
            "the state " + before,
            () -> before.equals(readBrokerState(setup)),
            () -> readBrokerState(setup));
    assertEquals(letters, readLetterIdsByLane(setup));
  }

  /**
   * Reads whether the broker knows the group that reads dead letters, and the backlogs of the
   * dead-letter topic and of the original topic.
   */
  private static List<Object> readBrokerState(TestTopics setup) {
    BrokerAdmin admin = setup.broker.transport().admin();
    String reader = ReplayBuilder.reader(setup.group);
    return List.of(
        answerOrRefusal(() -> admin.knowsGroup(setup.deadLetterTopic, reader)),
        answerOrRefusal(() -> admin.backlog(setup.deadLetterTopic, reader).messages()),
        answerOrRefusal(() -> admin.backlog(setup.topic, setup.group).messages()));
  }

  private Map<Integer, List<String>> readLetterIdsByLane(TestTopics setup) {
    List<Received> letters = new ArrayList<>();
    assertTrue(
        replayWithoutQuietTimeout(setup).read(fixture().patience(), letters::add).complete());
    return letters.stream()
        .collect(
            Collectors.groupingBy(
                letter -> letter.origin().lane(),
                Collectors.mapping(Received::id, Collectors.toList())));
  }

  private static Object answerOrRefusal(Supplier<?> brokerCall) {
    try {
      return brokerCall.get();
    } catch (TransportException failure) {
      assertEquals(Verdict.REFUSED, failure.verdict(), failure::toString);
      return Verdict.REFUSED;
    }
  }

  /**
   * Checks that dead letters are not reported as absent while another member has received and not
   * acknowledged them. That member simulates a killed reader whose session has not expired.
   */
  @Test
  final void lettersThatAnotherMemberHoldsAreNotTakenForNone() {
    TestTopics setup = storeDeadLetters(1);
    SubscriptionSpec spec =
        new SubscriptionSpec(setup.deadLetterTopic, ReplayBuilder.reader(setup.group), 10);
    try (Subscription holder = setup.broker.transport().subscribe(spec, new IgnoringListener())) {
      env()
          .await("the letter", () -> !holder.poll(1, Duration.ofMillis(100)).isEmpty(), () -> spec);
      if (canBrowseDeadLetters(setup)) {
        assertEquals(1, readCompleteSummary(setup).letters());
      } else {
        assertFalse(isReportedAsEmpty(newReplay(setup).quiet(Duration.ofMillis(100))));
      }
    }
  }

  private static boolean isReportedAsEmpty(ReplayBuilder replay) {
    try {
      DeadLetterSummary summary = replay.summary(Duration.ofSeconds(2));
      return summary.complete() && summary.letters() == 0;
    } catch (TransportException _) {
      return false;
    }
  }

  @Test
  final void aDiscardRemovesTheSelectedLettersAndNoOthers() {
    TestTopics setup = storeDeadLetters(KEYS * MESSAGES_PER_KEY);
    DiscardReport report = newReplay(setup).reason("price").discard(fixture().patience());
    assertEquals(10, report.discarded());
    assertEquals(10, Set.copyOf(report.ids()).size());
    assertTrue(report.complete(), report::toString);
    assertEquals(
        List.of("20 user #"),
        readCompleteSummary(setup).causes().stream()
            .map(cause -> cause.letters() + " " + cause.reason())
            .toList());
  }

  @Test
  final void aFewOfManyLettersAreChangedWithoutWritingTheOthersAgain() {
    TestTopics setup = storeDeadLetters(LETTERS_ABOVE_REWRITE_LIMIT);
    boolean inPlace = canBrowseDeadLetters(setup);
    assertEquals(1, runReplay(newReplay(setup).ids(Set.of("500"))).replayed());
    assertEquals(1, newReplay(setup).ids(Set.of("7")).discard(fixture().patience()).discarded());
    if (inPlace) {
      awaitDeadLetterBacklog(setup, LETTERS_ABOVE_REWRITE_LIMIT + 2);
      assertEquals(LETTERS_ABOVE_REWRITE_LIMIT - 2, readCompleteSummary(setup).letters());
      assertTrue(
          deadLetterBacklog(setup) < LETTERS_ABOVE_REWRITE_LIMIT + KEYS,
          "letters were written again");
    }
    Set<String> rest = new HashSet<>();
    DiscardReport all =
        replayWithoutQuietTimeout(setup).all().discard(fixture().patience(), rest::add);
    assertTrue(all.complete(), all::toString);
    assertEquals(LETTERS_ABOVE_REWRITE_LIMIT - 2, rest.size());
    assertTrue(!rest.contains("500") && !rest.contains("7"));
    assertEquals(0, readCompleteSummary(setup).letters());
  }

  @Test
  final void aPoisonMessageAtTheHeadOfEachLaneHoldsNoneBack() {
    TestTopics setup = createTopics();
    List<Message> poison = new ArrayList<>();
    List<Message> sound = new ArrayList<>();
    for (int lane = 0; lane < LANES; lane++) {
      poison.add(
          Message.to(setup.topic).key(SampleMessages.keyInLane("bad", lane, LANES)).text("poison"));
      for (int i = 0; i < MESSAGES_PER_KEY; i++) {
        sound.add(
            Message.to(setup.topic)
                .key(SampleMessages.keyInLane("good" + i, lane, LANES))
                .text("sound"));
      }
    }
    env().sendByNewProducer("shop", poison);
    env().sendByNewProducer("shop", sound);
    AtomicInteger handled = new AtomicInteger();
    ReliableConsumer consumer =
        setup.startConsumer(message -> {
          if (message.text().equals("poison")) {
            throw new Unprocessable("poison");
          }
          handled.incrementAndGet();
        });
    closeAfterDeadLetters(setup, consumer, LANES, () -> handled.get() >= sound.size());
    assertEquals(LANES, runReplay(newReplay(setup).all()).replayed());
  }

  @Test
  final void aDeadLetterTopicThatDoesNotExistIsNamedAtTheStart() {
    TestTopics setup = createTopics();
    String nowhere = BrokerTestEnvironment.uniqueTopicName();
    ConsumerBuilder consumer =
        new ConsumerBuilder(setup.broker, setup.topic, setup.group).deadLetters(nowhere);
    TransportException missing =
        assertThrows(TransportException.class, () -> consumer.start(_ -> {}));
    assertTrue(String.valueOf(missing.getMessage()).contains(nowhere), missing::toString);
  }
}
