// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneRead;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of a lane to the reader. A request stays open until a read returns something
 * for it, so that polling an empty lane needs no task of that lane.
 *
 * <p>A request names the rows that the lane had when it was made, and the store leaves those out.
 * So no row is sent again that is deleted while the read runs. That is only true if the lane gets
 * no rows from elsewhere and drops none meanwhile; before it does, it withdraws the request, and a
 * late result is discarded.
 *
 * <p>The reader calls {@link #next}, {@link #isOpen} and {@link #answered}, and the tasks of the
 * lane call the rest.
 */
final class ReadRequests {
  /**
   * A request, with what the reader needs to schedule it.
   *
   * @param version changes with each withdrawal
   */
  record Request(LaneRead read, ReadPacing.Plan plan, long version) {}

  private volatile @Nullable Request open;

  /** Whether a result waits for the next task of the lane. */
  private volatile boolean answered;

  private long version;
  private boolean outdated;

  /** The request to serve; null if there is none. */
  @Nullable Request next() {
    return answered ? null : open;
  }

  /** A result is on its way to the lane. */
  void answered() {
    answered = true;
  }

  /** Opens a request, or replaces an outdated one. A result for that one is still accepted. */
  void open(LaneRead read, ReadPacing.Plan plan) {
    outdated = false;
    open = new Request(read, plan, version);
  }

  boolean isOpen() {
    return open != null;
  }

  /** Whether a request is open, and need not be replaced. */
  boolean isCurrent() {
    return isOpen() && !outdated;
  }

  /** The open request should be replaced, as when it names rows that are deleted by now. */
  void outdate() {
    outdated = true;
  }

  void withdraw() {
    version++;
    open = null;
  }

  /** Ends the open request, and returns whether the result for this one may be used. */
  boolean accept(Request request) {
    boolean valid = request.version == version;
    withdraw();
    answered = false;
    return valid;
  }
}
