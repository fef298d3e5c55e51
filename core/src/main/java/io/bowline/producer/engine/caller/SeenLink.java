// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import org.jspecify.annotations.Nullable;

/**
 * Passes on that the handler has seen a composed stage: to the stage before it, and once that has
 * succeeded, to the send that follows. Thread-safe.
 */
final class SeenLink implements Runnable {
  private Runnable target;
  private boolean isSeen;

  SeenLink(Runnable target) {
    this.target = target;
  }

  void redirectTo(Runnable next) {
    boolean wasSeen;
    synchronized (this) {
      target = next;
      wasSeen = isSeen;
    }
    if (wasSeen) {
      next.run();
    }
  }

  /** Returns null if the target knows it already. */
  private synchronized @Nullable Runnable markSeen() {
    boolean wasSeen = isSeen;
    isSeen = true;
    return wasSeen ? null : target;
  }

  /** Does not recurse, since a handler may compose thousands of sends. */
  @Override
  public void run() {
    Runnable next = this;
    while (next instanceof SeenLink link) {
      next = link.markSeen();
    }
    if (next != null) {
      next.run();
    }
  }
}
