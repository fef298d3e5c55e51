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

  public void marked(int lane, Watermark mark, boolean again, long now) {
    engine.marked(lane, mark, again, now);
  }

  public void arrivedEarlier(int lane, Received message, long now) {
    engine.arrivedEarlier(lane, message, now);
  }

  public void expectNothing(long now) {
    engine.expectNothing(now);
  }

  public List<Gap> due(long now) {
    return engine.due(now);
  }

  public List<Silence> silent(long now) {
    return engine.silent(now);
  }

  public List<Silence> silent(long now, IntPredicate lanes) {
    return engine.silent(now, lanes);
  }

  public List<Gap> open() {
    return engine.open();
  }

  public long changes() {
    return engine.changes();
  }

  public boolean explain(Gap gap, Gap.State why) {
    return engine.explain(gap, why);
  }

  public void forget(Set<Integer> lanes) {
    engine.forget(lanes);
  }

  public void restore(int lane, List<ChainState> saved, long now) {
    engine.restore(lane, saved, now);
  }

  public void restoreInTurn(int lane, List<ChainState> saved, long now) {
    engine.restoreInTurn(lane, saved, now);
  }

  public void completed(int lane, Received message, boolean setAside) {
    engine.completed(lane, message, setAside);
  }

  public Map<Integer, List<ChainState>> takeChanged() {
    return engine.takeChanged();
  }

  public boolean isCompleted(int lane, Received message) {
    return engine.isCompleted(lane, message);
  }

  public Sight arrived(int lane, Received message, boolean again, long now) {
    return Sight.valueOf(engine.arrived(lane, message, again, now).name());
  }
}
