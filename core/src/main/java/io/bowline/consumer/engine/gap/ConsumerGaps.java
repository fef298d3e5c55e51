// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.handling.HandlerThreads;
import io.bowline.retry.SteadyClock;

/** What a consumer keeps about lost messages across its subscriptions. */
public final class ConsumerGaps {
  final GapSettings settings;
  final SteadyClock clock;
  final GapMeters meters;
  final GapView view;
  final GapReporter reporter;
  final BrokerLosses losses;

  public ConsumerGaps(
      GapSettings settings, SteadyClock clock, HandlerThreads threads, GapMeters meters) {
    this.settings = settings;
    this.clock = clock;
    this.meters = meters;
    view = new GapView(clock);
    reporter = new GapReporter(settings.listener(), threads, meters, view);
    losses = new BrokerLosses(settings, reporter, view, clock);
    meters.registerGauges(view);
  }

  /** The open gaps, for any thread. */
  public GapView view() {
    return view;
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
