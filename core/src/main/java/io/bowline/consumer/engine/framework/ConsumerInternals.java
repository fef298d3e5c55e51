// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;

/** The settings of a consumer's builder that only the starter makes. */
public interface ConsumerInternals {
  /**
   * The superclass of the builder. Its method is protected, so that an IDE does not suggest it to
   * users.
   */
  abstract class Owner {
    protected abstract ConsumerInternals internals();
  }

  /** These operations on a builder. */
  static ConsumerInternals of(Owner owner) {
    return owner.internals();
  }

  /**
   * Describes the consumer's service, for the warnings at its start and the stores of its tests.
   */
  void describeService(ServiceDescription description);

  /**
   * Filters out copies of messages that the group gets from another topic. A version guard is
   * allowed, since it misses no version.
   */
  void leaveOutCopies(Predicate<Received> isCopy);

  /**
   * Declares that the start position so far is a default for many groups, and so does not show that
   * this one is really new.
   */
  void markStartPositionAsDefault();

  /**
   * Keeps the order of each lane among the messages that this member receives, also where members
   * share a lane.
   */
  void orderAsReceived();

  /** Also limits the running calls together with the other consumers that are given this limit. */
  void shareConcurrency(SharedConcurrency consumers);

  /**
   * Without a dead-letter topic, copies a message that has failed for good with such a failure to
   * the dead-letter route of its queue, if that has one.
   */
  void rejectOn(Predicate<Throwable> failure);

  /** Changes the waits of the retries, and not which failures use an attempt. */
  void setBackoff(Duration first, Duration longest);

  /** Lets every failure use an attempt, so that a test does not wait for the end of an outage. */
  void countEveryFailure();

  /**
   * Starts the consumer with batches across keys, for an inbox that passes its messages to the
   * user's code one at a time, each in its {@link
   * io.bowline.message.engine.MessageObservationScope}.
   *
   * @param refusal makes the error for a setting that would not apply to each message
   */
  ReliableConsumer startSharingTransactions(
      int maxBatchSize, BatchHandler inbox, Function<String, IllegalStateException> refusal);
}
