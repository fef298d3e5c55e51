// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.transport.engine.Connected;
import java.util.Optional;

/**
 * Decides whether a relay may have lanes, given the broker that is recorded for its outbox. The
 * default methods never hold the relay back. Thread-safe.
 */
public interface RelayBrokerChangeHold {
  /** For an outbox that records no broker. */
  RelayBrokerChangeHold NONE = _ -> {};

  /** Returns the hold that suits the store and the broker, without a request to either. */
  static RelayBrokerChangeHold of(
      Connected broker, Optional<PlacementStore> store, String outbox, String outboxLabel) {
    if (store.isEmpty()) {
      return NONE;
    }
    GroupOrOutbox owner = GroupOrOutbox.outbox(outbox);
    return store.get().servesAnyRealBroker() && !broker.isInMemory()
        ? new RelayBrokerRecorder(broker, store.get(), owner, outboxLabel)
        : new RelayPlacementHold(broker, store.get(), owner, outboxLabel);
  }

  /**
   * Checks that the store records the topic on this broker, before its first message is sent. Waits
   * for the store and the broker.
   *
   * @throws RuntimeException if the topic may not be sent to this broker now
   */
  void requireTopicOnThisBroker(String topic);

  /**
   * Whether the relay must wait. Asks the store at intervals.
   *
   * @param withoutLease whether the relay has no valid lease. Then the store is asked now, and only
   *     then may the call wait a little for the broker
   */
  default boolean mustWait(boolean withoutLease) {
    return false;
  }

  /** Why the relay waits, as of the last check. */
  default Optional<String> reason() {
    return Optional.empty();
  }

  /** Whether the relay waits because of a move or another broker. */
  default boolean isOnHold() {
    return false;
  }

  /** Whether the relay uses the in-memory broker, and its outbox may belong to a real one. */
  default boolean mustLeaveOutboxUnchanged() {
    return false;
  }
}
