// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.HashSet;
import java.util.Set;

/**
 * For transports whose client does not report lost connections: each subscription reports whether
 * the broker answers it. The connection {@value #NAME} is lost once one has no answer, and restored
 * once all have one. Thread-safe.
 */
public final class ConsumingConnection {
  /** The name of this connection in {@link BrokerEvents}. */
  public static final String NAME = "consuming";

  private final BrokerEvents events;
  private final Set<Object> unansweredSubscriptions = new HashSet<>();

  /** Creates a connection that reports its loss and restoration to this listener. */
  public ConsumingConnection(BrokerEvents events) {
    this.events = events;
  }

  /**
   * The broker does not answer. Reporting it again changes nothing.
   *
   * @param subscription any object that stands for it
   * @param why what a person should know, in a clause without secrets
   */
  public synchronized void unanswered(Object subscription, String why) {
    if (unansweredSubscriptions.add(subscription) && unansweredSubscriptions.size() == 1) {
      events.lost(NAME, why);
    }
  }

  /** The broker answers again, or the subscription was closed. */
  public synchronized void answered(Object subscription) {
    if (unansweredSubscriptions.remove(subscription) && unansweredSubscriptions.isEmpty()) {
      events.restored(NAME);
    }
  }
}
