// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.deleting.ConfirmedRowTracker;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a lane that a relay has in memory: which may be sent, and which are to be parked. One
 * run of a key is in flight at a time, which is a single message unless its destination admits
 * more. After a failure, all unconfirmed messages of the run wait again. Destinations are served
 * round-robin. Times are nanoseconds of one steady clock. Not thread-safe.
 */
public final class OutboxLaneQueue {
  /** The most keys of a lane in flight, apart from overdue ones: 256. */
  static final int MAX_KEYS_IN_FLIGHT = 256;

  /** The most messages of one key that are in flight together, which is called a run: 500. */
  static final int MAX_PIPELINED_ROWS_PER_KEY = 500;

  /**
   * A key with fewer rows sends them one at a time, since pipelining them may need another
   * connection.
   */
  private static final int MIN_ROWS_TO_PIPELINE = 3;

  /** No further row of a key is pipelined once the bodies of those in flight have 256 KiB. */
  private static final long MAX_PIPELINED_BYTES_PER_KEY = 256 << 10;

  /**
   * The number of rows from which a key or destination can delay the other rows of its lane. So can
   * fewer rows that have {@link #MAX_PIPELINED_BYTES_PER_KEY}.
   */
  private static final int MIN_ROWS_TO_DELAY_OTHERS = 16;

  /** The most keys of a stalled destination whose first message stays in memory as a probe. */
  private static final int MAX_PROBE_KEYS = 4;

  private final Function<OutboxRow, RelayDestination> destinations;
  private final Map<Long, QueuedRow> unconfirmedById = new HashMap<>();
  private final Map<RowOrderingKey, OutboxKeySendState> rowsByKey = new HashMap<>();

  /** The keys that may send, by their destinations, the next one first. */
  private final Map<RelayDestination, Deque<OutboxKeySendState>> readyKeysByDestination =
      new LinkedHashMap<>();

  private final Set<OutboxKeySendState> keysInBackoff = new LinkedHashSet<>();
  private final ConfirmedRowTracker confirmedRows = new ConfirmedRowTracker();
  private final List<RefusedRow> refusedRows = new ArrayList<>();

  /** The number of keys that have messages in flight. */
  private int keysInFlight;

  /**
   * The number of keys whose messages in flight have long been unanswered; the producer's window
   * limits it.
   */
  private int overdueKeyCount;

  private long unconfirmedBytes;
  private boolean hasDroppedRows;

  /**
   * The stalled destinations and keys of a lane.
   *
   * @param groups the stall of each such destination or key
   * @param rows how many of their rows are in memory
   */
  public record StallSummary(Map<KeyOrDestination, RelaySendStall> groups, int rows, long bytes) {}

  /** The number and size of the stalled rows that stay in memory after the others were evicted. */
  public record RetainedRowTotals(int rows, long bytes) {}

  /** The keys with many rows in memory, and the number of all other rows in memory. */
  public record BusyKeys(Set<SequenceKey> keys, int otherRows) {}

  /** A message that the broker refused. */
  public record RefusedRow(OutboxRow row, String reason) {}

  private record QueuedRow(OutboxRow row, OutboxKeySendState keyState) {}

  public OutboxLaneQueue(Function<OutboxRow, RelayDestination> destinations) {
    this.destinations = destinations;
  }

  /**
   * Adds rows that were read; known ones are ignored. After a restore of the store, a new row may
   * have the id of a known one: it and the later rows of its key are left for a later read.
   */
  public void add(List<OutboxRow> rows) {
    Set<RowOrderingKey> deferred = new HashSet<>();
    for (OutboxRow row : rows) {
      RowOrderingKey key = RowOrderingKey.of(row);
      String messageId = messageIdAt(row.id());
      if (messageId != null && !messageId.equals(OutboxRowAccessors.messageId(row))) {
        deferred.add(key);
      }
      if (messageId != null || (!deferred.isEmpty() && deferred.contains(key))) {
        continue;
      }
      OutboxKeySendState keyState =
          rowsByKey.computeIfAbsent(key, _ -> new OutboxKeySendState(key, destinations.apply(row)));
      if (keyState.awaitingParking) {
        continue; // the key is about to be parked
      }
      unconfirmedById.put(row.id(), new QueuedRow(row, keyState));
      unconfirmedBytes += OutboxRowAccessors.bodyBytes(row);
      keyState.bodyBytes += OutboxRowAccessors.bodyBytes(row);
      keyState.unsentById.put(row.id(), row);
      if (keyState.inFlightById.isEmpty() && keyState.unsentById.size() == 1) {
        enqueueReadyKey(keyState);
      }
    }
  }

  private void enqueueReadyKey(OutboxKeySendState keyState) {
    readyKeysByDestination
        .computeIfAbsent(keyState.destination, _ -> new ArrayDeque<>(2))
        .add(keyState);
  }

  /** Whether rows of this number or size can delay the other rows of their lane. */
  public static boolean canDelayOthers(int rows, long bytes) {
    return rows >= MIN_ROWS_TO_DELAY_OTHERS || bytes >= MAX_PIPELINED_BYTES_PER_KEY;
  }

  /** The message ids of all unconfirmed and all confirmed but undeleted rows, by row id. */
  public Map<Long, String> messageIdsByRow() {
    Map<Long, String> all = confirmedRows.copyMessageIdsByRow();
    unconfirmedById.forEach((id, place) -> all.put(id, OutboxRowAccessors.messageId(place.row)));
    return all;
  }

  /** Whether the store has assigned the id of a known row again, as after a restore. */
  public boolean isRowIdReused(OutboxRow row) {
    String messageId = messageIdAt(row.id());
    return messageId != null && !messageId.equals(OutboxRowAccessors.messageId(row));
  }

  /** The destinations whose topics have to be looked up. */
  public List<RelayDestination> destinationsAwaitingLookup() {
    List<RelayDestination> unknown = List.of();
    for (RelayDestination destination : readyKeysByDestination.keySet()) {
      if (!destination.isLaneCountKnown()) {
        unknown = unknown.isEmpty() ? new ArrayList<>() : unknown;
        unknown.add(destination);
      }
    }
    return unknown;
  }

  /** Assigns the keys of topics that were looked up to their destinations. */
  public void assignDestinations() {
    for (RelayDestination unknown : destinationsAwaitingLookup()) {
      for (OutboxKeySendState keyState :
          Objects.requireNonNull(readyKeysByDestination.remove(unknown))) {
        keyState.destination = destinations.apply(keyState.firstUnconfirmed());
        enqueueReadyKey(keyState);
      }
    }
  }

  /** The id of the message that is known under the id of a row. */
  private @Nullable String messageIdAt(long rowId) {
    QueuedRow place = unconfirmedById.get(rowId);
    return place == null
        ? confirmedRows.messageIdAt(rowId)
        : OutboxRowAccessors.messageId(place.row);
  }

  /**
   * Takes the rows that the next ready key may send together, or none, and counts them as in
   * flight, also at their destination.
   */
  public List<OutboxRow> takeRowsOfNextKey(long nowNanos) {
    keysInBackoff.removeIf(keyState -> enqueueKeyIfBackoffOver(keyState, nowNanos));
    OutboxKeySendState keyState =
        keysInFlight - overdueKeyCount < MAX_KEYS_IN_FLIGHT ? admitNextKey(nowNanos) : null;
    if (keyState == null) {
      return List.of();
    }
    OutboxRow last;
    long size = 0;
    do {
      last = keyState.unsentById.pollFirstEntry().getValue();
      keyState.inFlightById.put(last.id(), last);
      size += OutboxRowAccessors.bodyBytes(last);
    } while (size < MAX_PIPELINED_BYTES_PER_KEY && tryPipelineNextRow(keyState, last));
    keyState.unansweredCount = keyState.inFlightById.size();
    keyState.nextSendAllowedNanos = nowNanos;
    keyState.firstAttemptNanos = keyState.firstRowAttempted ? keyState.firstAttemptNanos : nowNanos;
    keyState.firstRowAttempted = true;
    keysInFlight++;
    return List.copyOf(keyState.inFlightById.values());
  }

  /**
   * Whether the key's next row may be sent together with its rows in flight. A row that was sent
   * before goes alone, since the producer orders its retries by number.
   */
  private static boolean tryPipelineNextRow(OutboxKeySendState keyState, OutboxRow previousRow) {
    return !keyState.unsentById.isEmpty()
        && keyState.count() >= MIN_ROWS_TO_PIPELINE
        && keyState.inFlightById.size() < keyState.maxPipelinedRows
        && !previousRow.again()
        && !keyState.unsentById.firstEntry().getValue().again()
        && keyState.destination.tryAdmitPipelinedSend(
            OutboxRowAccessors.sizeWithHeaders(previousRow));
  }

  private @Nullable OutboxKeySendState admitNextKey(long nowNanos) {
    RelayDestination next = admitAtFirstReadyDestination(nowNanos);
    if (next == null) {
      return null;
    }
    Deque<OutboxKeySendState> keys = Objects.requireNonNull(readyKeysByDestination.remove(next));
    OutboxKeySendState keyState = keys.remove();
    if (!keys.isEmpty()) {
      readyKeysByDestination.put(next, keys);
    }
    return keyState;
  }

  private @Nullable RelayDestination admitAtFirstReadyDestination(long nowNanos) {
    for (Map.Entry<RelayDestination, Deque<OutboxKeySendState>> next :
        readyKeysByDestination.entrySet()) {
      RelayDestination destination = next.getKey();
      if (destination.isLaneCountKnown()
          && destination.tryAdmitSend(next.getValue().element().key, nowNanos)) {
        return destination;
      }
    }
    return null;
  }

  /** The destination of a message in flight. */
  public RelayDestination destinationOfRow(long id) {
    return Objects.requireNonNull(unconfirmedById.get(id)).keyState.destination;
  }

  private boolean enqueueKeyIfBackoffOver(OutboxKeySendState keyState, long nowNanos) {
    boolean due = nowNanos - keyState.nextSendAllowedNanos >= 0;
    if (due) {
      enqueueReadyKey(keyState);
    }
    return due;
  }

  /**
   * Moves a row to the confirmed rows. Once a key has no more rows in flight, it may send again.
   */
  public void recordConfirm(long rowId) {
    QueuedRow place = recordSendAnswered(rowId);
    if (place != null) {
      place.keyState.inFlightById.remove(rowId);
      forgetRow(place);
      confirmedRows.add(rowId, OutboxRowAccessors.messageId(place.row));
      requeueKeyIfAllAnswered(place.keyState);
    }
  }

  /** Records a failed send, which is retried after the back-off of its key. */
  public void recordFailure(long rowId, String cause, long nowNanos) {
    QueuedRow place = unconfirmedById.get(rowId);
    if (place != null) {
      OutboxKeySendState keyState = place.keyState;
      keyState.lastFailureCause = cause;
      keyState.consecutiveFailures =
          Math.min(keyState.consecutiveFailures, Integer.MAX_VALUE - 1) + 1;
      recordFailure(
          rowId, nowNanos + keyState.destination.backoffNanos(keyState.consecutiveFailures));
    }
  }

  /** Records a failed send; the key sends nothing before {@code notBefore}. */
  public void recordFailure(long rowId, long notBefore) {
    QueuedRow place = recordSendAnswered(rowId);
    if (place != null) {
      OutboxKeySendState keyState = place.keyState;
      keyState.inFlightById.put(rowId, place.row);
      keyState.nextSendAllowedNanos =
          notBefore - keyState.nextSendAllowedNanos > 0 ? notBefore : keyState.nextSendAllowedNanos;
      requeueKeyIfAllAnswered(keyState);
    }
  }

  /** Marks a row whose key number was already used as sent before, and retries it at once. */
  public void retryWithReusedKeyNumber(long rowId, long nowNanos) {
    unconfirmedById.computeIfPresent(
        rowId,
        (_, place) -> new QueuedRow(OutboxRowAccessors.asSentBefore(place.row), place.keyState));
    recordFailure(rowId, nowNanos);
  }

  /** Ends the back-offs of all keys. */
  public void retryNow() {
    keysInBackoff.forEach(this::enqueueReadyKey);
    keysInBackoff.clear();
  }

  /** Records that the broker refused a message that was sent alone, and stops its key. */
  public void recordRefusal(long rowId, String reason) {
    QueuedRow place = recordSendAnswered(rowId);
    if (place != null) {
      place.keyState.inFlightById.clear();
      place.keyState.awaitingParking = true;
      refusedRows.add(new RefusedRow(place.row, reason));
    }
  }

  /**
   * Counts the result of a send. Once all rows that a key sent together have their results, the key
   * is no longer in flight.
   */
  private @Nullable QueuedRow recordSendAnswered(long rowId) {
    QueuedRow place = unconfirmedById.get(rowId);
    if (place == null || !place.keyState.inFlightById.containsKey(rowId)) {
      return null;
    }
    if (--place.keyState.unansweredCount == 0) {
      overdueKeyCount -= place.keyState.confirmOverdue ? 1 : 0;
      place.keyState.confirmOverdue = false;
      keysInFlight--;
    }
    return place;
  }

  private void requeueKeyIfAllAnswered(OutboxKeySendState keyState) {
    if (keyState.inFlightById.isEmpty()) {
      keyState.sentUnderEarlierLease = false;
      keyState.maxPipelinedRows =
          Math.min(MAX_PIPELINED_ROWS_PER_KEY, 2 * keyState.maxPipelinedRows);
      advanceToNextRowOfKey(keyState);
    } else if (keyState.unansweredCount == 0) {
      keyState.maxPipelinedRows = 1;
      keyState.unsentById.putAll(keyState.inFlightById);
      keyState.inFlightById.clear();
      if (keyState.sentUnderEarlierLease) {
        // Only the store knows whether the key's rows still have to be sent.
        keyState.unsentById.values().forEach(this::evictRow);
        rowsByKey.remove(keyState.key);
        hasDroppedRows = true;
      } else {
        keysInBackoff.add(keyState);
      }
    }
  }

  /** Whether the queue has dropped rows since the last call; they have to be read again. */
  public boolean getAndResetHasDroppedRows() {
    boolean any = hasDroppedRows;
    hasDroppedRows = false;
    return any;
  }

  private void forgetRow(QueuedRow queuedRow) {
    unconfirmedById.remove(queuedRow.row.id());
    unconfirmedBytes -= OutboxRowAccessors.bodyBytes(queuedRow.row);
    queuedRow.keyState.bodyBytes -= OutboxRowAccessors.bodyBytes(queuedRow.row);
  }

  private void advanceToNextRowOfKey(OutboxKeySendState keyState) {
    if (keyState.unsentById.isEmpty()) {
      rowsByKey.remove(keyState.key);
    } else {
      keyState.firstRowAttempted = false;
      keyState.stalled = false;
      keyState.consecutiveFailures = 0;
      keyState.lastFailureCause = null;
      enqueueReadyKey(keyState);
    }
  }

  /** Finds stalled destinations and keys. Overdue keys no longer count for the in-flight limit. */
  public StallSummary findStalls(long nowNanos) {
    Map<RelayDestination, Boolean> paused = new HashMap<>();
    Map<KeyOrDestination, RelaySendStall> groups = new HashMap<>();
    int rows = 0;
    long size = 0;
    for (OutboxKeySendState keyState : rowsByKey.values()) {
      if (keyState.awaitingParking) {
        continue;
      }
      RelayDestination destination = keyState.destination;
      boolean whole = paused.computeIfAbsent(destination, one -> one.pauseIfStalled(nowNanos));
      if (whole) {
        groups.computeIfAbsent(destination, _ -> destination.toStall());
      }
      flagKeyIfStalled(keyState, whole, nowNanos);
      if (keyState.stalled) {
        groups.put(
            keyState.key,
            new RelaySendStall(
                destination,
                OutboxRowAccessors.messageId(keyState.firstUnconfirmed()),
                keyState.firstAttemptNanos,
                keyState.lastFailureCause));
      }
      if (whole || keyState.stalled) {
        rows += keyState.count();
        size += keyState.bodyBytes;
      }
    }
    return new StallSummary(groups, rows, size);
  }

  /** Marks a key as overdue or stalled. A wait for room in the producer does not stall a key. */
  private void flagKeyIfStalled(
      OutboxKeySendState keyState, boolean isDestinationPaused, long nowNanos) {
    if (!keyState.firstRowAttempted
        || nowNanos - keyState.firstAttemptNanos <= RelayDestination.STALLED_AFTER_NANOS) {
      return;
    }
    boolean unanswered =
        !keyState.inFlightById.isEmpty()
            && (isDestinationPaused || !keyState.destination.sendQueue().hasUnsentMessages());
    if (unanswered && !keyState.confirmOverdue) {
      keyState.confirmOverdue = true;
      overdueKeyCount++;
    }
    keyState.stalled |= !isDestinationPaused && (unanswered || keyState.lastFailureCause != null);
  }

  /** The keys with so many rows in memory that they need no more for now. */
  public BusyKeys findKeysWithManyRows() {
    Set<SequenceKey> busy = new LinkedHashSet<>();
    int others = unconfirmedCount();
    for (OutboxKeySendState keyState : rowsByKey.values()) {
      String key = keyState.key.key();
      if (key != null
          && keyState.count() > 1
          && canDelayOthers(keyState.count(), keyState.bodyBytes)) {
        busy.add(new SequenceKey(keyState.key.topic(), key));
        others -= keyState.count();
      }
    }
    return new BusyKeys(busy, others);
  }

  /**
   * Whether a key in flight has had no confirm for {@link RelayDestination#STALLED_AFTER_NANOS}.
   */
  public boolean hasOverdueConfirms() {
    return overdueKeyCount > 0;
  }

  /**
   * Forgets the waiting rows of these destinations and keys, except the first one of a key and a
   * few to probe a destination.
   *
   * @param onEvicted receives the group and the id of each evicted row
   */
  public RetainedRowTotals evictStalledRows(
      Set<KeyOrDestination> groups, ObjLongConsumer<KeyOrDestination> onEvicted) {
    Map<RelayDestination, RetainedRowTotals> probes = new HashMap<>();
    int rows = 0;
    long size = 0;
    for (OutboxKeySendState keyState : List.copyOf(rowsByKey.values())) {
      boolean whole = groups.contains(keyState.destination);
      if (keyState.awaitingParking || !(whole || groups.contains(keyState.key))) {
        continue;
      }
      boolean keepsFirst =
          keyState.inFlightById.isEmpty() && (!whole || tryKeepFirstRowAsProbe(keyState, probes));
      while (keyState.unsentById.size() > (keepsFirst ? 1 : 0)) {
        OutboxRow row = keyState.unsentById.pollLastEntry().getValue();
        evictRow(row);
        onEvicted.accept(whole ? keyState.destination : keyState.key, row.id());
      }
      if (keyState.count() == 0) {
        rowsByKey.remove(keyState.key);
      }
      rows += keyState.count();
      size += keyState.bodyBytes;
    }
    keysInBackoff.removeIf(keyState -> keyState.unsentById.isEmpty());
    readyKeysByDestination
        .values()
        .forEach(keys -> keys.removeIf(keyState -> keyState.unsentById.isEmpty()));
    readyKeysByDestination.values().removeIf(Deque::isEmpty);
    return new RetainedRowTotals(rows, size);
  }

  private static boolean tryKeepFirstRowAsProbe(
      OutboxKeySendState keyState, Map<RelayDestination, RetainedRowTotals> probes) {
    RetainedRowTotals before =
        probes.getOrDefault(keyState.destination, new RetainedRowTotals(0, 0));
    boolean kept = before.rows < MAX_PROBE_KEYS && !canDelayOthers(before.rows, before.bytes);
    if (kept) {
      probes.put(
          keyState.destination,
          new RetainedRowTotals(
              before.rows + 1,
              before.bytes + OutboxRowAccessors.bodyBytes(keyState.firstUnconfirmed())));
    }
    return kept;
  }

  private void evictRow(OutboxRow row) {
    forgetRow(Objects.requireNonNull(unconfirmedById.get(row.id())));
  }

  public ConfirmedRowTracker confirmedRows() {
    return confirmedRows;
  }

  /** The refused messages, whose keys have to be parked. */
  public List<RefusedRow> refusedRows() {
    return List.copyOf(refusedRows);
  }

  /** Removes a parked message and the other rows of its key from the queue. */
  public void removeParked(RefusedRow refused) {
    refusedRows.remove(refused);
    QueuedRow place = unconfirmedById.get(refused.row.id());
    if (place != null) {
      dropKey(place.keyState);
      forgetRow(place);
    }
  }

  private void dropKey(OutboxKeySendState keyState) {
    for (OutboxRow row : keyState.unsentById.values()) {
      forgetRow(new QueuedRow(row, keyState));
    }
    rowsByKey.remove(keyState.key);
    readyKeysByDestination.computeIfPresent(
        keyState.destination, (_, keys) -> keys.remove(keyState) && keys.isEmpty() ? null : keys);
    keysInBackoff.remove(keyState);
  }

  /**
   * Drops the waiting messages, as after the loss of the lease. Messages that are in flight or
   * confirmed are kept, so that they are not sent twice if the relay leases the lane again.
   */
  public void dropUnsentRows() {
    for (OutboxKeySendState keyState : List.copyOf(rowsByKey.values())) {
      dropKey(keyState);
      keyState.unsentById.clear();
      if (!keyState.inFlightById.isEmpty()) {
        keyState.sentUnderEarlierLease = true;
        rowsByKey.put(keyState.key, keyState);
      }
    }
    refusedRows.forEach(one -> unconfirmedById.remove(one.row.id()));
    refusedRows.clear();
    unconfirmedBytes =
        unconfirmedById.values().stream()
            .mapToLong(place -> OutboxRowAccessors.bodyBytes(place.row))
            .sum();
  }

  /** The number of unconfirmed messages. */
  public int unconfirmedCount() {
    return unconfirmedById.size();
  }

  /** The bytes of the bodies of unconfirmed messages. */
  public long unconfirmedBytes() {
    return unconfirmedBytes;
  }

  public int keysInFlight() {
    return keysInFlight;
  }
}
