// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.engine.Internal;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Detects lost messages by missing numbers.
 *
 * @deprecated internal; every consumer detects gaps, and reports them to its {@link GapListener}
 * @hidden
 */
@Internal
@Deprecated
public final class GapDetector {
  public static final Duration DEFAULT_GRACE = io.bowline.gap.engine.GapDetector.DEFAULT_GRACE;

  private final io.bowline.gap.engine.GapDetector engine;

  public GapDetector(String topic, String group, Duration grace) {
    engine = new io.bowline.gap.engine.GapDetector(topic, group, grace);
  }

  public void marked(int lane, Watermark watermark, boolean redelivered, long now) {
    engine.onWatermarkArrived(lane, watermark, redelivered, now);
  }

  public void arrivedEarlier(int lane, Received message, long now) {
    engine.addArrivalFromBeforeRestore(lane, message, now);
  }

  public void expectNothing(long now) {
    engine.discardSuspectedGaps(now);
  }

  public List<Gap> due(long now) {
    return engine.takeDueGaps(now);
  }

  public List<Silence> silent(long now) {
    return engine.takeSilentProducers(now);
  }

  public List<Silence> silent(long now, IntPredicate lanes) {
    return engine.takeSilentProducers(now, lanes);
  }

  public List<Gap> open() {
    return engine.openGaps();
  }

  public long changes() {
    return engine.changeCount();
  }

  public boolean explain(Gap gap, Gap.State closedState) {
    return engine.closeGap(gap, closedState);
  }

  public void forget(Set<Integer> lanes) {
    engine.forgetLanes(lanes);
  }

  public void restore(int lane, List<ChainState> saved, long now) {
    engine.restoreLane(lane, saved, now);
  }

  public void restoreInTurn(int lane, List<ChainState> saved, long now) {
    engine.restoreRotatingLane(lane, saved, now);
  }

  public void completed(int lane, Received message, boolean setAside) {
    engine.markCompleted(lane, message, setAside);
  }

  public Map<Integer, List<ChainState>> takeChanged() {
    return engine.takeChangedStates();
  }

  public boolean isCompleted(int lane, Received message) {
    return engine.isCompleted(lane, message);
  }

  public Sight arrived(int lane, Received message, boolean redelivered, long now) {
    return Sight.valueOf(engine.onMessageArrived(lane, message, redelivered, now).name());
  }
}
