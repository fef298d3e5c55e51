// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import io.bowline.transport.LaneListener;
import java.util.Set;

/** A listener that ignores all events. */
public final class IgnoringListener implements LaneListener {
  @Override
  public void assigned(Set<Integer> lanes) {}

  @Override
  public void revoking(Set<Integer> lanes) {}

  @Override
  public void lost(Set<Integer> lanes) {}
}
