// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * What more handlers, members or lanes would need or run into. Immutable.
 *
 * @param growableTopic the topic, if it can get more lanes in place
 * @param callsHoldConnections whether each running call holds a database connection
 * @param maxBusyMembers the most members that get work, if members share lanes and the broker has
 *     such a limit
 * @param busyDatabases how many databases have running calls, if the concurrency counts for each;
 *     otherwise 1
 * @param couldShareTransactions whether each message has a transaction that several could share
 */
public record ScalingConstraints(
    Optional<String> growableTopic,
    boolean callsHoldConnections,
    OptionalInt maxBusyMembers,
    int busyDatabases,
    boolean couldShareTransactions) {
  public static final ScalingConstraints NONE =
      new ScalingConstraints(Optional.empty(), false, OptionalInt.empty(), 1, false);
}
