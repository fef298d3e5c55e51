// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.cli.repair.Store;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * What a console shows and permits.
 *
 * @param address the broker as it was given; it may contain secrets
 * @param connect connects to the broker; called again until it succeeds
 * @param stores the stores, in the order of the arguments
 * @param named what the operator has named
 * @param port the port; 0 for a free one
 * @param every the pause between two counts of the backlogs
 * @param operator the name for the log of changes, unless a proxy names the users; empty if changes
 *     are not allowed
 * @param withoutSecrets hides the secrets in a text
 */
public record ConsoleSettings(
    String address,
    Supplier<Bowline> connect,
    List<Store> stores,
    Named named,
    int port,
    Duration every,
    Optional<String> operator,
    UnaryOperator<String> withoutSecrets) {

  /**
   * The topics, groups and source that the operator has named, since a broker or store cannot
   * always list them.
   *
   * @param topics the topics to show; all if empty
   * @param groups groups to show besides the listed ones
   * @param deadLetters dead-letter topics to show besides those that are found
   * @param keySequences proposed as the source of an outbox's key numbers; may be empty
   */
  public record Named(
      List<String> topics, List<String> groups, List<String> deadLetters, String keySequences) {}

  @Override
  public String toString() {
    return "ConsoleSettings";
  }
}
