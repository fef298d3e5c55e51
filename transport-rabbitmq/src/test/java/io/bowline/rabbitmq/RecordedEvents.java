// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.transport.BrokerEvents;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** What a transport reported of its connections, in order. */
public final class RecordedEvents implements BrokerEvents {
  private final List<String> reported = new CopyOnWriteArrayList<>();

  @Override
  public void lost(String connection, String why) {
    reported.add("lost " + connection);
  }

  @Override
  public void restored(String connection) {
    reported.add("restored " + connection);
  }

  @Override
  public void blocked(String cause, String why) {
    reported.add("blocked " + cause);
  }

  @Override
  public void unblocked(String cause) {
    reported.add("unblocked " + cause);
  }

  public boolean reported(String what) {
    return reported.contains(what);
  }

  public List<String> all() {
    return List.copyOf(reported);
  }
}
