// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.Gap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;

/** What a consumer keeps about lost messages across its subscriptions. */
public final class GapReportingComponents {
  final GapSettings settings;
  final SteadyClock clock;
  final GapMeters meters;
  final OpenGapView view;
  final GapReporter reporter;

  /** Gets the open gaps and the time in milliseconds, on the polling thread. */
  final ObjLongConsumer<List<Gap>> afterPoll;

  final BrokerLossTracker losses;
  final LostCommitGuard lostCommits;
  final LaneEndProofs laneEndProofs = new LaneEndProofs();
  volatile boolean isSaveFailing;

  public GapReportingComponents(
      GapSettings settings,
      BooleanSupplier hasInbox,
      SteadyClock clock,
      HandlerThreadPool threads,
      GapMeters meters,
      ObjLongConsumer<List<Gap>> afterPoll) {
    this.settings = settings;
    this.clock = clock;
    this.meters = meters;
    view = new OpenGapView(clock);
    reporter = new GapReporter(settings.listener(), threads, meters, view);
    this.afterPoll = afterPoll;
    losses = new BrokerLossTracker(settings, reporter, view, clock);
    lostCommits = new LostCommitGuard(settings, hasInbox, meters);
    meters.registerGauges(view);
  }

  /** The open gaps, for any thread. */
  public OpenGapView view() {
    return view;
  }

  public LaneEndProofs laneEndProofs() {
    return laneEndProofs;
  }

  /** Whether nothing is acknowledged because the gap store fails to save; for any thread. */
  public boolean isSaveFailing() {
    return isSaveFailing;
  }

  /**
   * Saves the remaining losses and finishes the gap listener's calls, before the consumer's handler
   * threads are stopped.
   */
  public void close() {
    losses.close();
    view.close();
    reporter.finishListenerCalls();
  }
}
