// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.message.engine.Digest;
import io.bowline.transport.Delivery;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Remembers messages whose lane was lost, in case they are redelivered to this consumer: those that
 * were processed are only acknowledged, and deliveries that never reached the handler do not count
 * as attempts. It keeps the last {@value #MAX_ENTRIES} of each. Thread-safe.
 */
public final class RedeliveryTracker {
  static final int MAX_ENTRIES = 10_000;

  private final Set<String> handledMessageFingerprints =
      Collections.newSetFromMap(new RecentEntryMap<>());
  private final Map<String, Integer> deliveriesWithoutCallByNativeId = new RecentEntryMap<>();

  /** Whether no delivery has been remembered yet, which avoids all lookups until a lane is lost. */
  private volatile boolean empty = true;

  private final BooleanSupplier hasInbox;

  /** A tracker for a consumer without an inbox. */
  public RedeliveryTracker() {
    this(() -> false);
  }

  /**
   * Creates a tracker.
   *
   * @param hasInbox if true, processed messages are not remembered. Only the inbox knows whether
   *     their effects have survived a failover of the database
   */
  public RedeliveryTracker(BooleanSupplier hasInbox) {
    this.hasInbox = hasInbox;
  }

  private static final class RecentEntryMap<V> extends LinkedHashMap<String, V> {
    private static final long serialVersionUID = 1;

    @Override
    protected boolean removeEldestEntry(Map.Entry<String, V> eldest) {
      return size() > MAX_ENTRIES;
    }
  }

  /** Remembers that a message was processed and not acknowledged. */
  public synchronized void rememberHandled(Delivery delivery) {
    if (!hasInbox.getAsBoolean()) {
      handledMessageFingerprints.add(fingerprintOf(delivery));
      empty = false;
    }
  }

  /** Remembers that the lane of a message was lost before its handler was called. */
  synchronized void rememberDeliveryWithoutCall(InFlightMessage inFlight) {
    deliveriesWithoutCallByNativeId.put(
        inFlight.delivery.nativeId(), inFlight.attempts.deliveriesWithoutCall() + 1);
    empty = false;
  }

  /** Whether this is a redelivery of a processed message. */
  public boolean wasHandled(Delivery delivery) {
    if (empty || delivery.attempt() < 2) {
      return false;
    }
    String identity = fingerprintOf(delivery);
    synchronized (this) {
      return handledMessageFingerprints.contains(identity);
    }
  }

  /**
   * Builds the text by which a redelivery is recognised, from the message's ids, body, key and
   * headers. The broker's id alone may belong to another message too: in a recreated topic, or if a
   * sender uses it again.
   */
  private static String fingerprintOf(Delivery delivery) {
    long body = new Digest(delivery.topic()).of(delivery.body());
    int rest = Objects.hash(delivery.key(), delivery.headers());
    return delivery.nativeId() + " " + delivery.asReceived().id() + " " + body + " " + rest;
  }

  /** How many deliveries of this message never reached the handler; removes the entry. */
  public int takeDeliveriesWithoutCall(Delivery delivery) {
    if (empty || delivery.attempt() < 2) {
      return 0;
    }
    synchronized (this) {
      Integer deliveries = deliveriesWithoutCallByNativeId.remove(delivery.nativeId());
      return deliveries == null ? 0 : deliveries;
    }
  }
}
