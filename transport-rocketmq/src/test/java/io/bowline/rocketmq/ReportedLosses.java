// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Collects what a subscription reports as missed. */
final class ReportedLosses implements LaneListener {
  final List<Loss> all = new ArrayList<>();

  @Override
  public void assigned(Set<Integer> lanes) {}

  @Override
  public void revoking(Set<Integer> lanes) {}

  @Override
  public void lost(Set<Integer> lanes) {}

  @Override
  public void missed(Loss loss) {
    all.add(loss);
  }
}
