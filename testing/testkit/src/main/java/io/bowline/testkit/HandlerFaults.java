// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.NumberedTestMessages;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests handlers that fail, hang or throw errors, with Bowline's own consumer and the transport
 * under test on a real broker.
 *
 * <pre>{@code
 * final class KafkaHandlerFaultsIT extends HandlerFaults {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 *
 * <p>One handler runs for 2.5 {@linkplain BrokerFixture#lease leases}, or for 3 minutes with {@code
 * -Dbowline.long=true}.
 */
public abstract class HandlerFaults extends Conformance {
  private static final int LANES = 4;
  private static final int KEYS = 8;

  /**
   * The number of messages per key. It is small enough that all messages of a lane are delivered at
   * once, even by a broker that waits for the end of a batch.
   */
  private static final int MESSAGES_PER_KEY = 3;

  private static final int TOTAL_MESSAGES = KEYS * MESSAGES_PER_KEY;
  private static final NumberedTestMessages NUMBERED_MESSAGES = new NumberedTestMessages(KEYS);
  private static final Duration LONG_HANDLER_DURATION = Duration.ofMinutes(3);
  private static final Retry FAST_RETRY =
      Retry.forever().backoff(Duration.ofMillis(10), Duration.ofMillis(100));

  private final Queue<String> handledTexts = new ConcurrentLinkedQueue<>();

  /** Lets a subclass run these tests against its broker. */
  protected HandlerFaults() {}

  /**
   * Deletes a topic with everything that belongs to it, and returns once it is deleted.
   *
   * @return false if this is not supported: tests that need it are skipped. By default the result
   *     of {@link BrokerFixture#deleteTopic}
   */
  protected boolean delete(String topic) {
    return fixture().deleteTopic(topic);
  }

  private ConsumerBuilder consumerBuilder(TopicAndGroups place) {
    return new ConsumerBuilder(env().defaultConnection(), place.topic(), place.group())
        .retry(FAST_RETRY);
  }

  /** Starts a consumer, which is closed at the end of the test. */
  private ReliableConsumer startConsumer(ConsumerBuilder builder, Handler handler) {
    ReliableConsumer consumer = builder.start(handler);
    env().addCleanup(consumer::close);
    return consumer;
  }

  /**
   * Creates a topic and sends the texts "0" to "23" to it before there is a consumer. Message i has
   * the key number i mod 8.
   */
  private TopicAndGroups createTopicWithMessages() {
    handledTexts.clear();
    TopicAndGroups place = env().createTopic(LANES);
    env()
        .sendByNewProducer(
            "handler-faults", NUMBERED_MESSAGES.messages(place.topic(), 0, TOTAL_MESSAGES));
    return place;
  }

  private static boolean hasNumber(Received message, int number) {
    return message.text().equals("" + number);
  }

  private static boolean belongsToKey(String text, int keyIndex) {
    return Integer.parseInt(text) % KEYS == keyIndex;
  }

  private void awaitHandled(int count) {
    env().await(count + " to be done", () -> handledTexts.size() >= count, () -> handledTexts);
  }

  /** Checks that all messages were processed, those of a key in order. */
  private void assertAllInOrder(int count) {
    assertEquals(count, handledTexts.stream().distinct().count(), handledTexts::toString);
    NUMBERED_MESSAGES.assertOrderPerKey(handledTexts.stream().distinct().toList());
  }

  /**
   * Closes the consumer, and checks that it acknowledged this many messages and leaves none to the
   * next member.
   */
  private void closeAndAssertAllSettled(
      ReliableConsumer consumer, TopicAndGroups place, int expectedSettledCount) {
    DrainReport report = consumer.close(fixture().patience());
    assertEquals(expectedSettledCount, report.settled(), report::toString);
    assertNothingIsRedelivered(place);
  }

  private void assertNothingIsRedelivered(TopicAndGroups place) {
    env().sendTextsAndConfirm(place, 0, "sentinel");
    RecordingGroupMember next = env().startAcceptingMember(place);
    env().awaitTexts(next, "sentinel");
    assertEquals(List.of("sentinel"), next.receivedTexts(), "what a later member got");
    next.close();
  }

  @Test
  final void aHandlerThatNeverReturnsHoldsItsKeyOnlyAndIsToldAsStuck() {
    TopicAndGroups place = createTopicWithMessages();
    CountDownLatch never = new CountDownLatch(1);
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(place).stuckAfter(shortTimeout()),
            message -> {
              if (hasNumber(message, 0)) {
                never.await();
              }
              handledTexts.add(message.text());
            });
    awaitHandled(TOTAL_MESSAGES - MESSAGES_PER_KEY);
    env()
        .await(
            "it to be STUCK, and to name the handler",
            () ->
                consumer.health().status() == Status.STUCK
                    && consumer.health().reason().contains("the handler of message"),
            () -> consumer.health());
    assertTrue(
        handledTexts.stream().noneMatch(text -> belongsToKey(text, 0)),
        () -> "k0 went on: " + handledTexts);
    never.countDown();
    awaitHandled(TOTAL_MESSAGES);
    env()
        .await(
            "it to be UP again",
            () -> consumer.health().status() == Status.UP,
            () -> consumer.health());
    assertAllInOrder(TOTAL_MESSAGES);
    closeAndAssertAllSettled(consumer, place, TOTAL_MESSAGES);
  }

  @Test
  final void whateverAHandlerThrowsCostsNoMessageAndNoOrder() {
    TopicAndGroups place = createTopicWithMessages();
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(place),
            message -> {
              if (message.attempt() == 1) {
                throwOrInterrupt(Integer.parseInt(message.text()) % 7);
              }
              handledTexts.add(message.text());
            });
    awaitHandled(TOTAL_MESSAGES);
    assertAllInOrder(TOTAL_MESSAGES);
    closeAndAssertAllSettled(consumer, place, TOTAL_MESSAGES);
  }

  private static void throwOrInterrupt(int failureVariant) throws Exception {
    switch (failureVariant) {
      case 0 -> throw new AssertionError("an Error");
      case 1 -> throw new InterruptedException("thrown without an interrupt");
      case 2 -> throw new OutOfMemoryError("as if");
      case 3 -> throw new NoClassDefFoundError("as if");
      case 4 ->
          HandlerFaults.<RuntimeException>sneakyThrow(new Throwable("neither Error nor Exception"));
      case 5 -> Thread.currentThread().interrupt(); // the handler then returns normally
      default -> {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted");
      }
    }
  }

  @SuppressWarnings("unchecked") // the cast hides a checked exception from the compiler
  private static <E extends Throwable> void sneakyThrow(Throwable failure) throws E {
    throw (E) failure;
  }

  @Test
  final void aHandlerThatOutlastsTheLeaseIsCalledOnceAndOthersGoOn() {
    TopicAndGroups place = createTopicWithMessages();
    Duration lease = fixture().lease();
    Duration work =
        FaultConformance.isLongRun()
            ? LONG_HANDLER_DURATION
            : lease.multipliedBy(2).plus(lease.dividedBy(2));
    Queue<String> begun = new ConcurrentLinkedQueue<>();
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(place),
            message -> {
              if (hasNumber(message, 0)) {
                begun.add(message.id());
                new CountDownLatch(1).await(work.toNanos(), TimeUnit.NANOSECONDS);
              }
              handledTexts.add(message.text());
            });
    awaitHandled(TOTAL_MESSAGES - MESSAGES_PER_KEY);
    assertFalse(handledTexts.contains("0"), "the others waited for it");
    boolean ended = env().becomesTrueWithin(work, () -> handledTexts.contains("0"));
    assertTrue(
        ended || env().becomesTrueWithin(fixture().patience(), () -> handledTexts.contains("0")));
    awaitHandled(TOTAL_MESSAGES);
    assertEquals(1, begun.size(), () -> "calls for one message: " + begun);
    assertAllInOrder(TOTAL_MESSAGES);
    closeAndAssertAllSettled(consumer, place, TOTAL_MESSAGES);
  }

  @Test
  @Tag("long")
  final void aDeadLetterTopicThatIsDeletedKeepsTheOriginalUntilItIsBack() {
    TopicAndGroups place = createTopicWithMessages();
    TopicAndGroups dead = env().createTopic(1);
    ConsumerBuilder builder = consumerBuilder(place).deadLetters(dead.topic());
    CountDownLatch deleted = new CountDownLatch(1);
    ReliableConsumer consumer =
        startConsumer(
            builder,
            message -> {
              deleted.await();
              if (hasNumber(message, 0)) {
                throw new Unprocessable("poison");
              }
              handledTexts.add(message.text());
            });
    Assumptions.assumeTrue(delete(dead.topic()), "this fixture cannot delete a topic");
    deleted.countDown();
    awaitHandled(TOTAL_MESSAGES - MESSAGES_PER_KEY);
    boolean went =
        env()
            .becomesTrueWithin(
                shortTimeout(), () -> handledTexts.size() > TOTAL_MESSAGES - MESSAGES_PER_KEY);
    assertTrue(!went, () -> "its key went on, though the copy cannot be stored: " + handledTexts);
    env().transport().admin().ensure(new TopicSpec(dead.topic(), 1, dead.groups()));
    awaitHandled(TOTAL_MESSAGES - 1);
    env().awaitTexts(env().startAcceptingMember(dead), "0");
    closeAndAssertAllSettled(consumer, place, TOTAL_MESSAGES);
  }
}
