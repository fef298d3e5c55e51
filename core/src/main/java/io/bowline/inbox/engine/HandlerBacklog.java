// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.Received;
import java.time.Duration;
import java.util.List;

/** The messages that wait in memory behind a call of the handler. For the thread of that call. */
public interface HandlerBacklog {
  /**
   * Returns first deliveries that will probably be handled next, or none if they are too few.
   *
   * @param interval for how long a message is not returned again, also not to another call
   */
  List<Received> announceNext(int min, int max, Duration interval);
}
