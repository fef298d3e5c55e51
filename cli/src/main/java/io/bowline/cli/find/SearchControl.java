// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import java.util.Optional;
import java.util.function.Supplier;

/** What a search needs from the command or the page that runs it. */
public interface SearchControl {
  /** The reason for a part that was not searched because the operator ended the search. */
  String CANCELLED = "the search was cancelled";

  /** A bound that can leave a search incomplete. */
  enum Bound {
    /** More messages match than are kept. */
    MATCHES,
    /** Older messages of the topic were left out. */
    RANGE,
    /** The messages after a range of time were too many to read. */
    REST,
    /** The time has ended. */
    TIME,
    /** Dead letters were not read, since that counts as a delivery. */
    DELIVERY
  }

  /** Receives how many messages of a topic were read so far. It is called very often. */
  void showProgress(String topic, long done, long total);

  /** Whether the search must end with what it has found. */
  boolean isCancelled();

  /** Says how the operator can search beyond a bound, to end a sentence. */
  String remedy(Bound bound);

  /** A group of any topic, for brokers that need one to browse a topic that has none. */
  default Optional<String> anyGroup() {
    return Optional.empty();
  }

  /** Runs a read of dead letters that would disturb a replay of the same group. */
  default <T> T readAsMember(String deadLetterTopic, String group, Supplier<T> read) {
    return read.get();
  }
}
