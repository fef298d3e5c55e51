// SPDX-License-Identifier: Apache-2.0
package io.bowline.report;

import io.bowline.engine.LogSafeText;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber.Range;
import io.bowline.report.engine.ChainReconciliation;
import java.util.List;

/**
 * The messages of one source. Losses that the broker revealed have the source of their {@linkplain
 * io.bowline.gap.Gap.Cause cause}, with nothing sent, and count as one message if their size is not
 * known. Their messages may also be counted under their producers.
 *
 * @param source the producer's stable name
 * @param sent how many messages it sent during the time, without voided numbers
 * @param counts the messages by their state in the group
 * @param missing messages that were stored but did not arrive, by chain
 */
public record SourceReport(String source, long sent, Counts counts, List<Missing> missing) {

  /** Makes the list unmodifiable. */
  public SourceReport {
    missing = List.copyOf(missing);
  }

  /**
   * Messages by their state in a group. All except the duplicates add up to the sent ones.
   *
   * @param completed processed, or moved into a retry store, which accounts for them from then on
   * @param deadLettered dead-lettered or shed, except from a retry store
   * @param missing did not arrive although they were stored
   * @param open not completed yet: waiting at the broker, or being processed
   * @param unverified sent before the group first received a message of their chain, so unknown
   * @param duplicates redelivered messages, over the whole life of the chains
   */
  public record Counts(
      long completed,
      long deadLettered,
      long missing,
      long open,
      long unverified,
      long duplicates) {
    static Counts of(ChainReconciliation account) {
      return new Counts(
          account.finished().cardinality(),
          account.setAside().cardinality(),
          account.lost().cardinality(),
          account.unfinished().cardinality(),
          account.unseen().cardinality(),
          account.duplicates());
    }

    Counts plus(Counts other) {
      return new Counts(
          completed + other.completed,
          deadLettered + other.deadLettered,
          missing + other.missing,
          open + other.open,
          unverified + other.unverified,
          duplicates + other.duplicates);
    }
  }

  /**
   * Missing numbers of one chain.
   *
   * @param lane the lane
   * @param epoch the epoch of the producer instance
   * @param numbers the numbers, ascending
   * @param keys the keys that miss numbers, as far as known
   */
  public record Missing(int lane, long epoch, List<Range> numbers, List<KeyNumbers> keys) {
    /** Makes the lists unmodifiable. */
    public Missing {
      numbers = List.copyOf(numbers);
      keys = List.copyOf(keys);
    }

    /** Shows the lane, the epoch, and the first ten missing ranges and keys. */
    @Override
    public String toString() {
      return "Missing[lane=%s, epoch=%s, numbers=%s, keys=%s]"
          .formatted(lane, epoch, LogSafeText.formatList(numbers), LogSafeText.formatList(keys));
    }
  }

  /** The counts, and the first ten chains with missing messages. */
  @Override
  public String toString() {
    return "SourceReport[source=%s, sent=%s, counts=%s, missing=%s]"
        .formatted(source, sent, counts, LogSafeText.formatList(missing));
  }
}
