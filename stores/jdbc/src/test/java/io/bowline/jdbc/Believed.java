// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.lock.HeldLock;

/** A lock that says of itself what it likes. */
public record Believed(String name, long token) implements HeldLock {
  @Override
  public boolean isHeld() {
    return true;
  }

  @Override
  public void onLost(Runnable listener) {}

  @Override
  public void close() {}
}
