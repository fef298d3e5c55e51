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
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Numbered;
import io.bowline.testkit.engine.broker.Samples;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Connected;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Auditor;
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
  private static final int OF_A_KEY = 5;
  private static final Numbered NUMBERED = new Numbered(KEYS);
  private static final int IN_SHORT_LANE = 40;
  private static final int MIDWAY = LANES * IN_SHORT_LANE;
  private static final int UNEVEN = MIDWAY + 200;

  /** More dead letters than a replay writes back if it can leave them where they are. */
  private static final int MANY = 1_100;

  private static final String TAG = "order.paid";

  /** For subclasses. */
  protected DeadLetterConformance() {}

  /** A topic, the group that reads it, and the topic of its dead letters. */
  private record Setup(Connected broker, String topic, String group, String dead) {
    ReliableConsumer consumer(Handler handler) {
      return new ConsumerBuilder(broker, topic, group).deadLetters(dead).start(handler);
    }
  }

  private Setup setup() {
    String topic = Environment.name();
    String group = topic + "-g";
    String dead = topic + "-dead";
    Connected broker = env().connected();
    broker.transport().admin().ensure(new TopicSpec(topic, LANES, List.of(group)));
    String reader = ReplayBuilder.reader(group);
    broker.transport().admin().ensure(new TopicSpec(dead, LANES, List.of(reader)));
    return new Setup(broker, topic, group, dead);
  }

  private ReplayBuilder replay(Setup setup) {
    return new ReplayBuilder(setup.broker, setup.dead, setup.group).quiet(soon());
  }

  private ReplayReport run(ReplayBuilder replay) {
    return replay.run(fixture().patience());
  }

  /** Sends five messages for each of six keys, which all fail: "0" to "29", key i mod 6. */
  private Setup deadLetters() {
    Setup setup = setup();
    env()
        .send(
            "shop",
            NUMBERED.messages(setup.topic, 0, KEYS * OF_A_KEY).stream()
                .map(message -> message.tag(TAG))
                .toList());
    allDie(setup, KEYS * OF_A_KEY);
    return setup;
  }

  private void allDie(Setup setup, int count) {
    ReliableConsumer consumer =
        setup.consumer(
            message -> {
              throw new Unprocessable("not today");
            });
    close(setup, consumer, count, () -> true);
  }

  /**
   * Closes a consumer when it has stored this many dead letters and the condition is true. Earlier,
   * it would release failed messages, and settled ones behind them in the lane might be
   * redelivered.
   */
  private void close(
      Setup setup, ReliableConsumer consumer, int deadLetters, BooleanSupplier holds) {
    BrokerAdmin admin = setup.broker.transport().admin();
    String reader = ReplayBuilder.reader(setup.group);
    try {
      env()
          .await(
              deadLetters + " dead letters",
              () ->
                  holds.getAsBoolean()
                      && admin.backlog(setup.dead, reader).messages() >= deadLetters,
              () -> admin.backlog(setup.dead, reader));
    } finally {
      consumer.close(fixture().patience());
    }
  }

  /**
   * Runs a consumer that no longer fails, and returns the texts of this many messages. It checks
   * that no more arrive shortly after.
   */
  private List<String> handled(Setup setup, int count) {
    return handled(setup, count, message -> true);
  }

  private List<String> handled(Setup setup, int count, Predicate<Received> counted) {
    ConcurrentLinkedQueue<String> texts = new ConcurrentLinkedQueue<>();
    ReliableConsumer consumer =
        setup.consumer(
            message -> {
              if (counted.test(message)) {
                texts.add(message.text());
              }
            });
    try {
      env().await(count + " to be handled", () -> texts.size() >= count, texts::size);
      boolean more = env().holdsWithin(soon().dividedBy(3), () -> texts.size() > count);
      assertTrue(!more, () -> "more than " + count + " were handled: " + texts);
    } finally {
      consumer.close(fixture().patience());
    }
    return List.copyOf(texts);
  }

  @Test
  final void theLettersOfAGroupThatWasAddedLaterSurviveTheReplayOfAnother() {
    Setup first = setup();
    Setup later = new Setup(first.broker, first.topic, first.group + "2", first.dead);
    BrokerAdmin admin = first.broker.transport().admin();
    admin.ensure(new TopicSpec(later.topic, LANES, List.of(later.group)));
    env().send("shop", NUMBERED.messages(later.topic, 0, KEYS));
    ReliableConsumer failing =
        later.consumer(
            message -> {
              throw new Unprocessable("not today");
            });
    close(first, failing, KEYS, () -> true);

    assertEquals(0, run(replay(first).all()).replayed());

    admin.ensure(new TopicSpec(later.dead, LANES, List.of(ReplayBuilder.reader(later.group))));
    assertEquals(KEYS, run(replay(later).all()).replayed());
  }

  @Test
  final void aReplayBringsAllBackOnceAndInTheOrderOfTheirKeys() {
    Setup setup = deadLetters();
    ReplayReport report = run(replay(setup).where(DeadLetterConformance::isTagged));
    assertEquals(Map.of(Fate.REPLAYED, (long) KEYS * OF_A_KEY), report.counts(), report::toString);
    List<String> texts = handled(setup, KEYS * OF_A_KEY, DeadLetterConformance::isTagged);
    NUMBERED.assertInOrder(texts);
    assertEquals(KEYS * OF_A_KEY, texts.stream().distinct().count());
  }

  private static boolean isTagged(Received message) {
    return message.tag().equals(Optional.of(TAG));
  }

  @Test
  final void whatIsNotSelectedStaysAndNothingIsReplayedTwice() {
    Setup setup = deadLetters();
    ReplayReport dry = run(replay(setup).key("k1").dryRun());
    assertTrue(dry.replayed() <= OF_A_KEY, dry::toString);
    ReplayReport one = run(replay(setup).key("k1"));
    assertEquals(OF_A_KEY, one.replayed(), one::toString);
    ReplayReport rest = run(replay(setup).all());
    assertEquals((KEYS - 1) * OF_A_KEY, rest.replayed(), rest::toString);
    List<String> texts = handled(setup, KEYS * OF_A_KEY);
    NUMBERED.assertInOrder(texts);
    assertEquals(KEYS * OF_A_KEY, texts.stream().distinct().count());
  }

  @Test
  final void aReplayThatEndsAtItsLimitKeepsTheOrderOfKeys() {
    Setup setup = setup();
    String key = Samples.key("a", 0, LANES);
    String other = Samples.key("b", 0, LANES);
    env().send("shop", List.of(deadLetter(setup, key, 1)));
    env().send("shop", List.of(deadLetter(setup, other, 0)));
    env().send("shop", List.of(deadLetter(setup, key, 2)));
    awaitCounted(setup, 3);
    assertEquals(End.LIMIT, run(replay(setup).key(other).limit(1)).end());
    // A dry run shows the order in the broker, which a replay would correct by reading ahead.
    List<String> left = new ArrayList<>();
    run(replay(setup).where(letter -> left.add(letter.text())).limit(2).dryRun());
    assertEquals(List.of("1", "2"), left);
  }

  @Test
  @Tag("long")
  final void aReplayThatEndsAtItsLimitAmongManyLettersKeepsTheOrderOfKeys() {
    assertOrderSurvives(
        End.LIMIT, replay -> replay.where(DeadLetterConformance::isMidway).limit(1));
  }

  @Test
  @Tag("long")
  final void aReplayWhoseSelectionThrowsKeepsTheOrderOfKeys() {
    assertOrderSurvives(
        End.TROUBLE,
        replay ->
            replay.where(
                letter -> {
                  if (isMidway(letter)) {
                    throw new IllegalStateException("thrown by the test");
                  }
                  return false;
                }));
  }

  @Test
  @Tag("long")
  final void anInterruptedReplayKeepsTheOrderOfKeys() {
    assertOrderSurvives(
        End.TROUBLE,
        replay ->
            replay.where(
                letter -> {
                  if (isMidway(letter)) {
                    Thread.currentThread().interrupt();
                  }
                  return false;
                }));
  }

  private static boolean isMidway(Received letter) {
    return letter.text().equals(Integer.toString(MIDWAY));
  }

  /**
   * Each lane has more letters than a broker may deliver in one batch. The last has more than a
   * replay sends at once, and is far from its end when the others have reached theirs.
   */
  private void assertOrderSurvives(End expected, UnaryOperator<ReplayBuilder> endingEarly) {
    Setup setup = setup();
    List<Message> letters = new ArrayList<>();
    for (int i = 0; i < UNEVEN; i++) {
      int lane = Math.min(i / IN_SHORT_LANE, LANES - 1);
      letters.add(deadLetter(setup, Samples.key("k" + i % KEYS, lane, LANES), i));
    }
    env().send("shop", letters);
    awaitCounted(setup, UNEVEN);
    ReplayReport early = run(endingEarly.apply(replay(setup)));
    var unused = Thread.interrupted();
    assertEquals(expected, early.end(), early::toString);

    Map<String, Integer> oldest = new HashMap<>();
    run(
        replay(setup)
            .dryRun()
            .where(
                letter -> {
                  oldest.putIfAbsent(letter.key().orElseThrow(), Integer.valueOf(letter.text()));
                  return false;
                }));
    assertTrue(
        oldest.values().stream().allMatch(i -> i % IN_SHORT_LANE < KEYS && i < MIDWAY),
        () -> "The first dead letter of a key is not its oldest: " + oldest);

    ReplayReport rest = run(replay(setup).all());
    assertEquals(UNEVEN, early.replayed() + rest.replayed(), rest::toString);
    assertEquals(0, rest.outOfOrder(), rest::toString);
    Map<String, List<Integer>> ofKeys = new HashMap<>();
    for (String text : handled(setup, UNEVEN)) {
      int i = Integer.parseInt(text);
      if (i != MIDWAY) {
        String key = letters.get(i).key().orElseThrow();
        ofKeys.computeIfAbsent(key, first -> new ArrayList<>()).add(i);
      }
    }
    ofKeys.forEach((key, all) -> assertEquals(all.stream().sorted().toList(), all, key));
  }

  /**
   * A replay wrote back the first two letters of a key, and its process ended before the others.
   */
  @Test
  final void aReplayRestoresTheOrderThatACrashedOneLeft() {
    Setup setup = setup();
    env().send("shop", List.of(deadLetter(setup, "k", 3), deadLetter(setup, "k", 4)));
    env()
        .send(
            ReplayBuilder.reader(setup.group),
            Stream.of(deadLetter(setup, "k", 1), deadLetter(setup, "k", 2))
                .map(copy -> copy.header(DeadLetterHeaders.REPLAY_RUN, "crashed"))
                .toList());
    awaitCounted(setup, 4);
    ReplayReport report = run(replay(setup).all().limit(4));
    assertEquals(List.of("1", "2", "3", "4"), handled(setup, 4), report::toString);
  }

  private static Message deadLetter(Setup setup, String key, int number) {
    return Message.to(setup.dead)
        .key(key)
        .text(Integer.toString(number))
        .header(DeadLetterHeaders.TOPIC, setup.topic)
        .header(DeadLetterHeaders.GROUP, setup.group);
  }

  /** Stores the dead letters "0", "1" and so on, with these ids; each third failed for a price. */
  private Setup stored(int count) {
    Setup setup = setup();
    env()
        .send(
            "shop",
            IntStream.range(0, count)
                .mapToObj(
                    i ->
                        deadLetter(setup, "k" + i % 50, i)
                            .id(Integer.toString(i))
                            .header(
                                DeadLetterHeaders.REASON, (i % 3 == 0 ? "price " : "user ") + i))
                .toList());
    awaitCounted(setup, count);
    return setup;
  }

  /** A broker may count a message a moment after it confirmed it. */
  private void awaitCounted(Setup setup, int records) {
    env().await(records + " records", () -> backlog(setup) >= records, () -> backlog(setup));
  }

  private static long backlog(Setup setup) {
    String reader = ReplayBuilder.reader(setup.group);
    return setup.broker.transport().admin().backlog(setup.dead, reader).messages();
  }

  private static boolean canBrowse(Setup setup) {
    String reader = ReplayBuilder.reader(setup.group);
    Optional<BacklogCursor> cursor = setup.broker.transport().admin().browse(setup.dead, reader);
    cursor.ifPresent(BacklogCursor::close);
    return cursor.isPresent();
  }

  /** The quiet time is endless, so only the broker's count can end a run. */
  private ReplayBuilder counted(Setup setup) {
    return replay(setup).quiet(fixture().patience().multipliedBy(2));
  }

  private DeadLetterSummary summary(Setup setup) {
    DeadLetterSummary summary = counted(setup).summary(fixture().patience());
    assertTrue(summary.complete(), summary::toString);
    return summary;
  }

  @Test
  final void aSummaryEndsWithoutSilenceAndChangesNothing() {
    Setup setup = stored(KEYS * OF_A_KEY);
    BrokerAdmin admin = setup.broker.transport().admin();
    boolean known = admin.knowsGroup(setup.dead, ReplayBuilder.reader(setup.group));
    DeadLetterSummary summary = summary(setup);
    assertEquals(known, admin.knowsGroup(setup.dead, ReplayBuilder.reader(setup.group)));
    assertEquals(
        List.of("20 user #", "10 price #"),
        summary.causes().stream().map(cause -> cause.letters() + " " + cause.reason()).toList());
    assertEquals(KEYS * OF_A_KEY, summary(setup).letters());
  }

  @Test
  final void noKindOfLookChangesTheLettersOrCreatesAGroup() {
    Setup setup = stored(KEYS * OF_A_KEY);
    Setup misspelled = new Setup(setup.broker, setup.topic, setup.group + "x", setup.dead);
    BrokerAdmin admin = setup.broker.transport().admin();
    Duration patience = fixture().patience();
    List<Object> before = state(setup);
    List<Object> absent = state(misspelled);
    Map<Integer, List<String>> letters = idsByLane(setup);

    counted(setup).limit(3).read(patience, letter -> {});
    counted(setup).all().dryRun().run(patience);
    counted(setup).key("k1").dryRun().discard(patience);
    for (Setup one : List.of(setup, misspelled)) {
      String reader = ReplayBuilder.reader(one.group);
      unlessRefused(() -> counted(one).summary(patience));
      unlessRefused(() -> replay(one).all().dryRun().run(patience));
      unlessRefused(() -> admin.backlogWithAge(one.dead, reader));
      unlessRefused(() -> Auditor.audit(admin, Audited.topic(one.dead).groups(reader)));
    }

    assertEquals(absent, state(misspelled));
    env().await("the state " + before, () -> before.equals(state(setup)), () -> state(setup));
    assertEquals(letters, idsByLane(setup));
  }

  /** What the broker has for a group, on both topics. */
  private static List<Object> state(Setup setup) {
    BrokerAdmin admin = setup.broker.transport().admin();
    String reader = ReplayBuilder.reader(setup.group);
    return List.of(
        unlessRefused(() -> admin.knowsGroup(setup.dead, reader)),
        unlessRefused(() -> admin.backlog(setup.dead, reader).messages()),
        unlessRefused(() -> admin.backlog(setup.topic, setup.group).messages()));
  }

  private Map<Integer, List<String>> idsByLane(Setup setup) {
    List<Received> letters = new ArrayList<>();
    assertTrue(counted(setup).read(fixture().patience(), letters::add).complete());
    return letters.stream()
        .collect(
            Collectors.groupingBy(
                letter -> letter.origin().lane(),
                Collectors.mapping(Received::id, Collectors.toList())));
  }

  private static Object unlessRefused(Supplier<?> question) {
    try {
      return question.get();
    } catch (TransportException failure) {
      assertEquals(Verdict.REFUSED, failure.verdict(), failure::toString);
      return Verdict.REFUSED;
    }
  }

  /**
   * The member that holds the letter stands for a killed reader, whose session the broker has not
   * ended yet.
   */
  @Test
  final void lettersThatAnotherMemberHoldsAreNotTakenForNone() {
    Setup setup = stored(1);
    SubscriptionSpec spec = new SubscriptionSpec(setup.dead, ReplayBuilder.reader(setup.group), 10);
    try (Subscription holder = setup.broker.transport().subscribe(spec, new IgnoringListener())) {
      env()
          .await("the letter", () -> !holder.poll(1, Duration.ofMillis(100)).isEmpty(), () -> spec);
      if (canBrowse(setup)) {
        assertEquals(1, summary(setup).letters());
      } else {
        assertFalse(claimsNone(replay(setup).quiet(Duration.ofMillis(100))));
      }
    }
  }

  private static boolean claimsNone(ReplayBuilder letters) {
    try {
      DeadLetterSummary summary = letters.summary(Duration.ofSeconds(2));
      return summary.complete() && summary.letters() == 0;
    } catch (TransportException refused) {
      return false;
    }
  }

  @Test
  final void aDiscardRemovesTheSelectedLettersAndNoOthers() {
    Setup setup = stored(KEYS * OF_A_KEY);
    DiscardReport report = replay(setup).reason("price").discard(fixture().patience());
    assertEquals(10, report.discarded());
    assertEquals(10, Set.copyOf(report.ids()).size());
    assertTrue(report.complete(), report::toString);
    assertEquals(
        List.of("20 user #"),
        summary(setup).causes().stream()
            .map(cause -> cause.letters() + " " + cause.reason())
            .toList());
  }

  @Test
  final void aFewOfManyLettersAreChangedWithoutWritingTheOthersAgain() {
    Setup setup = stored(MANY);
    boolean inPlace = canBrowse(setup);
    assertEquals(1, run(replay(setup).ids(Set.of("500"))).replayed());
    assertEquals(1, replay(setup).ids(Set.of("7")).discard(fixture().patience()).discarded());
    if (inPlace) {
      awaitCounted(setup, MANY + 2);
      assertEquals(MANY - 2, summary(setup).letters());
      assertTrue(backlog(setup) < MANY + KEYS, "letters were written again");
    }
    Set<String> rest = new HashSet<>();
    DiscardReport all = counted(setup).all().discard(fixture().patience(), rest::add);
    assertTrue(all.complete(), all::toString);
    assertEquals(MANY - 2, rest.size());
    assertTrue(!rest.contains("500") && !rest.contains("7"));
    assertEquals(0, summary(setup).letters());
  }

  @Test
  final void aPoisonMessageAtTheHeadOfEachLaneHoldsNoneBack() {
    Setup setup = setup();
    List<Message> poison = new ArrayList<>();
    List<Message> sound = new ArrayList<>();
    for (int lane = 0; lane < LANES; lane++) {
      poison.add(Message.to(setup.topic).key(Samples.key("bad", lane, LANES)).text("poison"));
      for (int i = 0; i < OF_A_KEY; i++) {
        sound.add(Message.to(setup.topic).key(Samples.key("good" + i, lane, LANES)).text("sound"));
      }
    }
    env().send("shop", poison);
    env().send("shop", sound);
    AtomicInteger handled = new AtomicInteger();
    ReliableConsumer consumer =
        setup.consumer(
            message -> {
              if (message.text().equals("poison")) {
                throw new Unprocessable("poison");
              }
              handled.incrementAndGet();
            });
    close(setup, consumer, LANES, () -> handled.get() >= sound.size());
    assertEquals(LANES, run(replay(setup).all()).replayed());
  }

  @Test
  final void aDeadLetterTopicThatDoesNotExistIsNamedAtTheStart() {
    Setup setup = setup();
    String nowhere = Environment.name();
    ConsumerBuilder consumer =
        new ConsumerBuilder(setup.broker, setup.topic, setup.group).deadLetters(nowhere);
    TransportException missing =
        assertThrows(TransportException.class, () -> consumer.start(message -> {}));
    assertTrue(String.valueOf(missing.getMessage()).contains(nowhere), missing::toString);
  }
}
