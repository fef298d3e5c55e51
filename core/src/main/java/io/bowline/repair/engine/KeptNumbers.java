// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.report.SentMark.SentChain;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The lane numbers under which an outbox has sent its kept messages, to all topics. */
public interface KeptNumbers {
  /**
   * The number of one send.
   *
   * @param chainKey as from {@link #keyOf}
   * @param idColumn the message's id, truncated to 255 characters
   * @param recordedAt milliseconds since 1970 by the database's clock
   */
  record SentNumber(String chainKey, long number, String idColumn, long recordedAt) {}

  /** Identifies a chain of this outbox. Does not use the database. */
  String keyOf(SentChain chain);

  /** When the oldest number was recorded; empty if there is none, or no table for them. */
  OptionalLong findOldestRecordedAt();

  /** The highest number of a chain that was recorded up to a time; 0 if there is none. */
  long findHighestNumber(String chainKey, long recordedUpTo);

  /**
   * Reads the numbers of a chain from one to another, both included.
   *
   * @param visitor receives pages, and returns whether it wants more
   */
  void forEachPageOfChain(SentChain chain, long from, long to, Predicate<List<SentNumber>> visitor);

  /** Reads the numbers that were recorded in a span, some of them twice. */
  void forEachRecordedBetween(long since, long until, Consumer<SentNumber> visitor);

  /** Records the numbers of resent copies, beside those of their originals. */
  void record(Map<SentChain, Map<Long, String>> messageIdsByNumber);

  /**
   * Changes nothing.
   *
   * @throws RepairRefused unless this account may {@link #record} numbers
   */
  void requireWritable();
}
