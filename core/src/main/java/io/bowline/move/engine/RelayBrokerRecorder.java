// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.transport.engine.Connected;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the broker of an outbox that any real broker may serve, such as the file of a durable
 * producer, and never holds its relay back. The one record keeps the in-memory broker away.
 * Thread-safe.
 */
final class RelayBrokerRecorder implements RelayBrokerChangeHold {
  private static final Logger log = LoggerFactory.getLogger(RelayBrokerChangeHold.class);

  private final Connected broker;
  private final PlacementStore store;
  private final GroupOrOutbox owner;
  private final String outboxLabel;

  RelayBrokerRecorder(
      Connected broker, PlacementStore store, GroupOrOutbox owner, String outboxLabel) {
    this.broker = broker;
    this.store = store;
    this.owner = owner;
    this.outboxLabel = outboxLabel;
  }

  /** Sending goes on if the record cannot be written, as on a full disk. */
  @Override
  public void requireTopicOnThisBroker(String topic) {
    BrokerIdentity here = BrokerIdentity.ofAddress(broker);
    try {
      TopicBrokerPlacement found = store.read(owner).stream().findFirst().orElse(null);
      if (found == null || !found.broker().equals(here)) {
        store.compareAndSet(
            found,
            new TopicBrokerPlacement(
                owner,
                found == null ? topic : found.topic(),
                TopicBrokerPlacement.MoveState.ANYWHERE,
                here,
                0,
                null,
                Set.of()));
      }
    } catch (RuntimeException failure) {
      log.debug("The broker of outbox {} could not be recorded", outboxLabel, failure);
    }
  }
}
