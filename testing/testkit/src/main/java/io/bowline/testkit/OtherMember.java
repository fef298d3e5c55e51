// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.List;

/**
 * Another member of a group, in its own process if the broker is a real server. It accepts a given
 * number of deliveries, and holds the others unsettled while it continues to poll. Thread-safe.
 */
public interface OtherMember extends AutoCloseable {

  /** The received bodies as text, in the order of arrival. */
  List<String> received();

  /**
   * The bodies, as text, of the messages that the member accepted before its last completed poll.
   */
  List<String> settled();

  /** Kills the member, and returns once it has ended. */
  void kill();

  /** Ends the member. Has no effect if it has ended. */
  @Override
  void close();
}
