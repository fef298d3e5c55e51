// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.message.Received;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import java.time.Duration;
import java.util.List;
import org.springframework.context.annotation.Import;

/**
 * For the tests of a service: waits until its messages are sent and handled, and returns what it
 * sent. It exists only where a test imports it.
 *
 * <pre>{@code
 * @SpringBootTest
 * @Import(BowlineTester.class)
 * class ShopTest {
 *   @Autowired BowlineTester bowline;
 *   @Autowired Shop shop;
 *
 *   @Test
 *   void anOrderIsAnnounced() {
 *     shop.order("anna", 3);
 *     assertEquals(List.of(new OrderPlaced("anna", 3)), bowline.sent("orders", OrderPlaced.class));
 *   }
 * }
 * }</pre>
 *
 * <p>It sees sends by their observations, and adds an {@code ObservationRegistry} to an application
 * that has none. Thread-safe.
 */
@Import({TesterRecorderRegistrar.class, TesterIdleWaiter.class})
public final class BowlineTester {
  private static final Duration DEFAULT_IDLE_TIMEOUT = Duration.ofMinutes(1);

  private final TesterMessageRecorder recording;
  private final TesterIdleWaiter idleWaiter;
  private final ValueMessageConverter messageConverter;

  BowlineTester(
      TesterRecorderRegistrar observations,
      TesterIdleWaiter idleWaiter,
      ValueMessageConverter messageConverter) {
    this.recording = observations.recording();
    this.idleWaiter = idleWaiter;
    this.messageConverter = messageConverter;
  }

  /** As {@link #awaitIdle(Duration)}, for at most 1 min. */
  public void awaitIdle() {
    awaitIdle(DEFAULT_IDLE_TIMEOUT);
  }

  /**
   * Waits until the outbox is empty, no scheduled message is due, no send is in flight, and the
   * listeners that are not stopped have handled, dead-lettered or parked every message, including
   * those that they sent to each other, and those that wait in their retry store.
   *
   * @throws AssertionError if that takes longer; it says what still waits
   * @throws IllegalStateException if the calling thread has appended in a transaction that is still
   *     open, or sends are not observed
   */
  public void awaitIdle(Duration timeout) {
    idleWaiter.awaitIdle(timeout);
  }

  /**
   * {@linkplain #awaitIdle() Waits}, and returns the messages of this application that the broker
   * confirmed for a topic: sent directly, appended and committed, or dead-lettered. Those of one
   * key are in their order.
   *
   * @throws IllegalStateException if there were more than 100,000 messages since {@link #clear}
   */
  public List<Received> sent(String topic) {
    awaitIdle();
    return recording.messagesSentTo(topic);
  }

  /**
   * The values of the messages that {@link #sent(String)} returns, read by the application's
   * mapper. Messages whose type names another class that the application sent are left out.
   *
   * @throws io.bowline.message.Undecodable if one of the others is no value of this class
   */
  public <T> List<T> sent(String topic, Class<T> type) {
    return sent(topic).stream()
        .flatMap(message -> messageConverter.readValue(message, type).stream())
        .toList();
  }

  /** {@linkplain #awaitIdle() Waits}, and forgets what was sent: tests share their context. */
  public void clear() {
    awaitIdle();
    recording.clear();
  }
}
