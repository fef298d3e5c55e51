// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.List;

/** The messages that a group had not accepted at one moment. Confined to one thread. */
final class MemoryCursor implements BacklogCursor {
  private final List<StoredMessage> messages;
  private int next;

  /** Called with the broker's lock. */
  MemoryCursor(Group group) {
    messages = group.lanes.stream().flatMap(GroupLane::messages).toList();
  }

  @Override
  public long size() {
    return messages.size();
  }

  @Override
  public List<Delivery> next(Duration wait) {
    return isAtEnd() ? List.of() : List.of(new MemoryDelivery(messages.get(next++), 1, null));
  }

  @Override
  public boolean isAtEnd() {
    return next == messages.size();
  }

  @Override
  public List<Loss> losses() {
    return List.of();
  }

  @Override
  public void close() {
    // Nothing is open.
  }
}
