// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.transport.LaneListener;
import java.util.Set;

/** A listener that ignores all events. */
final class IgnoringListener implements LaneListener {
  @Override
  public void assigned(Set<Integer> lanes) {}

  @Override
  public void revoking(Set<Integer> lanes) {}

  @Override
  public void lost(Set<Integer> lanes) {}
}
