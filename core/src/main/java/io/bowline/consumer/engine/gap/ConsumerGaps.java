// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.ConsumerSettings;
import io.bowline.consumer.engine.PollLoop;

/** What a consumer keeps about lost messages across its subscriptions. */
public final class ConsumerGaps {
  final GapView view;
  final GapReporter reporter;
  final BrokerLosses losses;

  public ConsumerGaps(ConsumerSettings settings, PollLoop.Crew crew) {
    GapMeters meters = crew.meters().gaps();
    view = new GapView(crew.machine().clock());
    reporter = new GapReporter(settings.gapListener(), crew.threads(), meters, view);
    losses = new BrokerLosses(settings, reporter, view, crew.machine().clock());
    meters.open(view);
  }

  /** The open gaps, for any thread. */
  public GapView view() {
    return view;
  }

  /** The consumer has left its group, and its handler threads are about to be stopped. */
  public void close() {
    losses.close();
    view.close();
    reporter.finish();
  }
}
