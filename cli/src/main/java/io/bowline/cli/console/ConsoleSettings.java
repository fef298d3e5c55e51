// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * What a console shows and permits.
 *
 * @param address the broker as it was given; it may contain secrets
 * @param connect connects to the broker; called again until it succeeds
 * @param stores the stores, in the order of the arguments
 * @param named what the operator has named
 * @param listen where it listens; port 0 for a free one
 * @param guard creates the guard for the port that it got
 * @param every the pause between two counts of the backlogs
 * @param allowsChanges false for a read-only console
 * @param withoutSecrets hides the secrets in a text
 */
record ConsoleSettings(
    String address,
    Supplier<Bowline> connect,
    List<Store> stores,
    Named named,
    InetSocketAddress listen,
    IntFunction<Guard> guard,
    Duration every,
    boolean allowsChanges,
    UnaryOperator<String> withoutSecrets) {

  /**
   * Names for what a broker or store cannot list.
   *
   * @param topics the topics to show; all if empty
   * @param groups groups to show besides the listed ones
   * @param deadLetters dead-letter topics to show besides those that are found
   * @param keySequences proposed as the source of an outbox's key numbers; may be empty
   */
  record Named(
      List<String> topics, List<String> groups, List<String> deadLetters, String keySequences) {}

  @Override
  public String toString() {
    return "ConsoleSettings";
  }
}
