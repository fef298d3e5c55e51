// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.Gap.State;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one chain: which numbers arrived, are missing and, if that is tracked, were
 * finished. Times are milliseconds since 1970. Pure.
 *
 * <p>The first contact is provisional: it may be a late copy of an old message, or a message that
 * was delivered before, and other members may have processed the following ones.
 */
final class LaneTrack {
  final int lane;
  final String source;
  final long epoch;

  /** Identifies this object, also among earlier ones for the same numbers. */
  final long salt;

  /** The time of the last arrival. */
  long lastSeen;

  /** Whether another chain has replaced this one. */
  boolean superseded;

  boolean unsaved;

  /** Whether this chain is in the detector's list of chains to save. */
  boolean listed;

  private final Observer observer;
  private Done done = new Done();
  private long next;
  private long promised;
  private long duplicates;

  /** Finds the number from which the chain is checked; null once checking has begun. */
  private @Nullable ChainStart contact = new ChainStart();

  private MissingRanges missing = new MissingRanges();

  /** Receives the changes of a chain. */
  interface Observer {
    void report(LaneTrack chain, Missing range, State state);

    /** A key was added to a range. */
    void named(LaneTrack chain, Missing range);

    /** Checking begins, and so many numbers between the first arrivals have not arrived. */
    void unchecked(LaneTrack chain, long first, long last, long absent);

    /** Missing numbers are no longer tracked, since the chain has too many ranges of them. */
    void dropped(LaneTrack chain, Missing range);

    /** There are new missing numbers. */
    void suspects(LaneTrack chain);

    /** Missing numbers that were not reported have arrived. */
    void suspectsLess(LaneTrack chain);
  }

  /**
   * Creates a chain of which nothing has arrived.
   *
   * @param salt different for each object
   */
  LaneTrack(int lane, String source, long epoch, long salt, Observer observer) {
    this.lane = lane;
    this.source = source;
    this.epoch = epoch;
    this.salt = salt;
    this.observer = observer;
  }

  /** Ends the provisional phase: all earlier messages were saved. */
  void endProvisionalPhase() {
    contact = null;
  }

  /** Handles the number of a message that has arrived, and returns what it shows. */
  ArrivalKind arrived(LaneNumber number, boolean again, long now) {
    lastSeen = now;
    long sequence = number.sequence();
    ArrivalKind sight;
    if (done.base() == 0) {
      sight = begins(number, now);
    } else if (sequence < next) {
      sight = again(sequence);
    } else if (sequence == next) {
      next = sequence + 1;
      sight = ArrivalKind.IN_ORDER;
    } else {
      sight = ahead(sequence, now);
    }
    if (contact != null) {
      done.begin(next);
      if (contact.suffices(number, again)) {
        beginChecking(contact);
      }
    }
    appliesToOthers(number, now);
    return superseded && (sight == ArrivalKind.IN_ORDER || sight == ArrivalKind.AHEAD)
        ? ArrivalKind.ZOMBIE
        : sight;
  }

  /**
   * Handles the first contact. If all earlier messages were saved, a chain with a known beginning
   * is expected from there.
   */
  private ArrivalKind begins(LaneNumber number, long now) {
    long first = firstAsked(number);
    done.begin(first);
    next = first;
    if (number.sequence() > first) {
      return ahead(number.sequence(), now);
    }
    next++;
    return ArrivalKind.BASELINE;
  }

  private void beginChecking(ChainStart start) {
    contact = null;
    long absent = start.absentBelow(next);
    if (absent > 0) {
      observer.unchecked(this, start.first(), next - 1, absent);
    }
  }

  /** The first expected number of a new chain. */
  private long firstAsked(LaneNumber number) {
    return contact == null && number.opens() > 0 ? number.opens() : number.sequence();
  }

  private ArrivalKind ahead(long sequence, long now) {
    boolean unsure = contact != null;
    if (!unsure) {
      misses(next, sequence - 1, now);
    }
    next = sequence + 1;
    return unsure ? ArrivalKind.BASELINE : ArrivalKind.AHEAD;
  }

  private void misses(long from, long to, long now) {
    missing.add(Missing.suspect(from, to, now));
    observer.suspects(this);
  }

  /**
   * Handles a watermark: it confirms earlier numbers like the next message would, but has none
   * itself.
   */
  void marked(LaneNumber mark, boolean again, long now) {
    lastSeen = now;
    if (done.base() == 0) {
      next = firstAsked(mark);
      done.begin(next);
    }
    if (contact != null) {
      next = Math.max(next, mark.sequence());
      done.begin(next);
      if (contact.isSure(mark, again)) {
        beginChecking(contact);
      }
    } else if (mark.sequence() > next) { // what it voids is reported once, confirmed or not
      misses(next, mark.sequence() - 1, now);
      next = mark.sequence();
    }
    appliesToOthers(mark, now);
    // Unlike a message, a watermark is acknowledged at once, so what it says has to be saved
    // now.
    unsaved |= misses() || !mark.voided().isEmpty() || mark.opens() > 0;
  }

  private void appliesToOthers(LaneNumber number, long now) {
    if (number.opens() > 1 || !number.voided().isEmpty()) {
      explained(number);
    }
    promised = Math.max(promised, number.promised());
    missing.promise(promised, now);
  }

  private ArrivalKind again(long sequence) {
    boolean late = missing.take(sequence, sequence, reporting(State.FILLED));
    unsaved |= late;
    if (late || done.arriveIfExplained(sequence)) {
      return ArrivalKind.LATE;
    }
    if (sequence < done.base()) {
      return ArrivalKind.BEFORE_BASELINE;
    }
    duplicates++;
    return ArrivalKind.DUPLICATE;
  }

  private void explained(LaneNumber number) {
    for (Range range : number.voided()) {
      explain(range.from(), range.to(), State.VOIDED);
    }
    if (number.opens() > 1) {
      explain(1, number.opens() - 1, State.VOIDED);
    }
  }

  /** Removes numbers that are not expected any more; returns whether any was missing. */
  boolean explain(long from, long to, State state) {
    boolean any =
        missing.take(
            from,
            to,
            range -> {
              done.explain(new Range(range.from(), range.to()));
              reporting(state).accept(range);
            });
    unsaved |= any;
    return any;
  }

  /** Adds a key with missing numbers between these two numbers of the lane. */
  void name(long after, long before, KeyNumbers key) {
    missing.name(
        after,
        before,
        key,
        range -> {
          // The message may stay unfinished, and cannot name the key again after a restart.
          unsaved = true;
          observer.named(this, range);
        });
  }

  private Consumer<Missing> reporting(State state) {
    return range -> {
      if (range.reported()) {
        observer.report(this, range, state);
      } else {
        observer.suspectsLess(this);
      }
    };
  }

  /** Reports confirmed numbers that are overdue; returns whether unreported ones remain. */
  boolean due(long promisedBy) {
    missing.due(
        promisedBy,
        range -> {
          unsaved = true;
          observer.report(this, range, State.GAP);
        });
    for (Missing range : missing.takeCrowded()) {
      done.beginNotBelow(range.to() + 1);
      observer.dropped(this, range);
    }
    return missing.suspects();
  }

  boolean misses() {
    return !missing.isEmpty();
  }

  /**
   * Whether the chain has changes to save, or messages that will change it when they are finished.
   */
  boolean isInUse() {
    if (listed || done.completed() == null) {
      return listed;
    }
    NumberSet unfinished = done.outstandingBelow(next);
    missing.all().forEach(range -> unfinished.remove(range.from(), range.to()));
    return !unfinished.isEmpty();
  }

  List<Missing> missing() {
    return missing.all();
  }

  /** Tracks finished numbers from now on. */
  void keepCompleted() {
    done.keepCompleted();
  }

  /** Records that a message was processed, or set aside with its dead letter confirmed. */
  void completed(long number, boolean setAside) {
    unsaved |= done.completed() != null;
    done.complete(number, setAside);
  }

  /** Whether this number is known to be finished. */
  boolean isCompleted(long number) {
    return done.isCompleted(number);
  }

  /** The state to save; null if finished numbers are not tracked. */
  @Nullable ChainState state() {
    Completed kept = done.completed();
    return kept == null ? null : ChainSnapshots.state(this, kept);
  }

  /** The number of repeated arrivals. */
  long duplicates() {
    return duplicates;
  }

  ChainState.Extent extent(long watermark) {
    return new ChainState.Extent(done.base(), watermark, contact == null);
  }

  List<Range> explained() {
    return done.explained();
  }

  /**
   * Restores a saved state. Unfinished numbers may arrive again, and are not reported before a
   * later message confirms them anew.
   *
   * @param inTurn whether the grace period of missing numbers continues; otherwise it starts again
   */
  void restore(ChainState saved, long now, boolean inTurn) {
    done = new Done(saved);
    ChainSnapshots restored = new ChainSnapshots(saved, Objects.requireNonNull(done.completed()));
    duplicates = saved.counts().duplicates();
    contact = saved.extent().firm() ? null : contact;
    next = Math.min(restored.highest(), Long.MAX_VALUE - 1) + 1;
    missing = restored.missing(now, inTurn);
    if (misses()) {
      observer.suspects(this);
    }
  }
}
