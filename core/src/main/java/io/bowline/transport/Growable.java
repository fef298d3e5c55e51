// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A {@linkplain Transport#capability capability} of a transport whose topics can get more lanes
 * while they are in use. Return it from {@link BrokerAdmin#growable} too. Its subscriptions must
 * then keep each {@link Fence}, and take new lanes within seconds. Thread-safe. Unless noted, a
 * method waits for the broker at most the connect timeout, and throws a {@link TransportException}:
 * REFUSED for a missing topic or permission, UNKNOWN without an answer.
 */
public interface Growable {
  /** How often producers ask for the lanes of each topic that they use. Does not wait. */
  Duration checkInterval();

  /**
   * How long an increase of a topic's lanes waits by default for producers to switch to the new
   * lanes: several times the longest {@link #checkInterval} that any client can have. This call
   * does not wait.
   */
  Duration settleTime();

  /** The number of lanes that a topic has now; never cached. */
  int lanes(String topic);

  /**
   * The stored record of the last increase of a topic's lanes; never cached. The first send to a
   * topic waits for this call.
   */
  Optional<Growth> growth(String topic);

  /** Refuses a planned increase of a topic's lanes that would fail at any step. Changes nothing. */
  void check(String topic, Growth planned);

  /**
   * Stores the state of an increase of a topic's lanes. If the state is PLANNED, then creates the
   * missing lanes and waits until they can be used. The call may be repeated.
   */
  void advance(String topic, Growth next);

  /**
   * Does the same as {@link Transport#send}. The position in the receipt is a decimal number that
   * rises within its lane.
   */
  CompletableFuture<Receipt> send(Outgoing message);
}
