// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.message.Received;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.engine.SendLedger;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads back all that was sent to a topic, over a separate connection. It first sends a sentinel
 * message to each lane, and then reads up to those.
 */
public final class SentMessageReader {
  private static final String SENTINEL_TEXT_PREFIX = "the last of lane ";
  private static final Duration POLL_WAIT = Duration.ofMillis(100);
  private static final int MAX_DELIVERIES_PER_POLL = 500;

  private final BrokerTestEnvironment env;
  private final BrokerFixture fixture;

  public SentMessageReader(BrokerTestEnvironment env, BrokerFixture fixture) {
    this.env = env;
    this.fixture = fixture;
  }

  void readIntoLedger(TopicAndGroups place, SendLedger ledger) {
    Transport reader = env.connect(fixture.config());
    Set<String> last = new TreeSet<>();
    for (int lane = 0; lane < reader.lanes(place.topic()); lane++) {
      last.add(env.sendUntilConfirmed(reader, place, lane, SENTINEL_TEXT_PREFIX + lane));
    }
    try (Subscription subscription =
        reader.subscribe(place.subscriptionSpec(), new IgnoringListener())) {
      long progress = System.nanoTime();
      while (!last.isEmpty()) {
        List<Delivery> some = subscription.poll(MAX_DELIVERIES_PER_POLL, POLL_WAIT);
        some.forEach(delivery -> recordDelivery(delivery, last, ledger));
        some.forEach(subscription::accept);
        progress = some.isEmpty() ? progress : System.nanoTime();
        if (System.nanoTime() - progress > env.awaitTimeout().toNanos()) {
          throw new AssertionError("Nothing more came, though these are stored: " + last);
        }
      }
    }
  }

  private static void recordDelivery(
      Delivery delivery, Set<String> awaitedSentinels, SendLedger ledger) {
    Received message = delivery.asReceived();
    if (message.text().startsWith(SENTINEL_TEXT_PREFIX)) {
      awaitedSentinels.remove(message.text());
    } else {
      ledger.arrived(SendLedger.Arrived.of(message));
    }
  }
}
