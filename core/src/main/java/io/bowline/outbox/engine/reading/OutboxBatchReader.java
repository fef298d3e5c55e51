// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.reading.OutboxReadRequest.ReadResult;
import io.bowline.outbox.engine.reading.OutboxReadScheduler.ReadOutcome;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Serves the requests of all lanes with one read at a time. Lanes that are not behind are in every
 * read, and come first, so that the backlog of another lane does not delay them. Lanes that are
 * behind share the rest of a read round-robin. For one thread.
 */
public final class OutboxBatchReader {
  /** One read serves the backlogs of about this many lanes, which bounds its rows and bytes. */
  private static final int BACKLOGGED_LANES_PER_READ = 4;

  private static final int ROWS_PER_READ =
      BACKLOGGED_LANES_PER_READ * OutboxLaneReadPlanner.MAX_READ_ROWS;

  /** The smallest share of a read's rows for a lane with a backlog, unless memory is full. */
  private static final int MIN_ROWS_PER_BACKLOG = 250;

  private static final long BYTES_PER_READ =
      BACKLOGGED_LANES_PER_READ * OutboxLaneReadPlanner.TARGET_BYTES_PER_READ;

  private final OutboxStore store;
  private final List<? extends RelayLaneReadCallbacks> lanes;
  private final OutboxReadScheduler readScheduler;
  private final BooleanSupplier memoryIsFull;
  private final Executor answerDeliveryExecutor;
  private final LongSupplier nanoClock;

  /** When each lane was last read, or when its pause after a failure ends. */
  private final long[] readAtNanosByLane;

  /** The lane at which the round-robin selection for the next read begins. */
  private int nextStartLane;

  /**
   * For each lane, the most lanes that a read including it may have. The limit halves with each
   * failure, so an unreadable lane ends up alone and does not stop the others. A lane whose rows
   * did not fit into a shared read is read alone too: a message that exceeds the byte limit is
   * returned only as the first row of a read.
   */
  private final int[] maxLanesPerReadByLane;

  /** Whether the last read has left out a lane whose request was due. */
  private boolean dueLaneLeftOut;

  /** The row limit per lane of the current read, and the number of rows that the read returned. */
  private int rowLimitPerLane;

  private int returnedRowCount;

  /**
   * @param answerDeliveryExecutor runs the passing of one read to its lanes, on the calling thread
   */
  public OutboxBatchReader(
      OutboxStore store,
      List<? extends RelayLaneReadCallbacks> lanes,
      OutboxReadScheduler readScheduler,
      BooleanSupplier memoryIsFull,
      Executor answerDeliveryExecutor,
      LongSupplier nanoClock) {
    this.store = store;
    this.lanes = lanes;
    this.readScheduler = readScheduler;
    this.memoryIsFull = memoryIsFull;
    this.answerDeliveryExecutor = answerDeliveryExecutor;
    this.nanoClock = nanoClock;
    this.readAtNanosByLane = new long[lanes.size()];
    this.maxLanesPerReadByLane = new int[lanes.size()];
    Arrays.fill(maxLanesPerReadByLane, lanes.size());
    Arrays.fill(readAtNanosByLane, nanoClock.getAsLong());
  }

  /** When the next read is due, for the requests that are open now. */
  long nextReadNanos() {
    long due = readScheduler.pollDueAtNanos();
    for (int lane = 0; lane < lanes.size(); lane++) {
      OutboxReadRequest request = lanes.get(lane).pendingRequest();
      if (request != null && (request.laneIsBehind() || dueLaneLeftOut)) {
        long ofLane = readScheduler.backlogReadDueAtNanos(request, readAtNanosByLane[lane]);
        due = ofLane - due < 0 ? ofLane : due;
      }
    }
    return due;
  }

  /** Reads once, and passes the rows to their lanes. */
  public ReadOutcome readAndDeliverRows(Consumer<Throwable> onFailure) {
    long begun = nanoClock.getAsLong();
    readScheduler.recordReadStart(begun);
    ReadOutcome outcome = ReadOutcome.FAILED;
    try {
      List<OutboxReadRequest> requests = selectDueRequests(begun);
      outcome = requests.isEmpty() ? ReadOutcome.NOT_ASKED : serveRequests(requests, begun);
    } catch (RuntimeException | Error failure) {
      onFailure.accept(failure);
    }
    readScheduler.recordReadEnd(outcome, returnedRowCount, begun, nanoClock.getAsLong());
    return outcome;
  }

  private ReadOutcome serveRequests(List<OutboxReadRequest> requests, long startNanos) {
    List<LaneSeek> seeks = requests.stream().map(request -> limitRows(request.seek())).toList();
    List<OutboxReadRequest> searches =
        requests.stream().filter(OutboxReadRequest::excludesBusyKeys).toList();
    LanePages pages;
    try {
      pages = store.readFrom(seeks, BYTES_PER_READ);
    } catch (RuntimeException | Error failure) {
      seeks.forEach(
          seek -> maxLanesPerReadByLane[seek.lease().lane()] = Math.max(1, seeks.size() / 2));
      if (seeks.size() == 1) {
        readAtNanosByLane[seeks.getFirst().lease().lane()] =
            nanoClock.getAsLong() + OutboxReadScheduler.MAX_POLL_PAUSE_NANOS;
      }
      // The read has failed. Each search for other keys gets an empty answer, since an
      // unanswered one would block its lane's other reads.
      for (OutboxReadRequest search : searches) {
        deliverToLane(
            search,
            new ReadResult(
                List.of(),
                false,
                null,
                readScheduler.scheduleNextOtherKeysSearch(startNanos, nanoClock.getAsLong())));
      }
      throw failure;
    }
    long searchAt =
        searches.isEmpty()
            ? startNanos
            : readScheduler.scheduleNextOtherKeysSearch(startNanos, nanoClock.getAsLong());
    Map<LaneLease, List<OutboxRow>> found = pages.rows();
    boolean cut =
        found.values().stream().mapToLong(OutboxRowAccessors::bodyBytes).sum()
            >= BYTES_PER_READ / 2;
    returnedRowCount = found.values().stream().mapToInt(List::size).sum();
    List<Runnable> answers = new ArrayList<>();
    boolean more = dueLaneLeftOut || !searches.isEmpty();
    for (int i = 0; i < requests.size(); i++) {
      OutboxReadRequest request = requests.get(i);
      LaneLease lease = seeks.get(i).lease();
      List<OutboxRow> rows = found.get(lease);
      Long sum = pages.sums().get(lease);
      maxLanesPerReadByLane[lease.lane()] =
          rows != null && rows.isEmpty() && returnedRowCount > 0 ? 1 : lanes.size();
      if (rows != null) {
        boolean behind = cut || rows.isEmpty() || rows.size() >= seeks.get(i).read().most();
        answers.add(() -> deliverToLane(request, new ReadResult(rows, behind, sum, searchAt)));
        more |= behind;
      } else if (request.laneIsBehind() || sum != null) {
        answers.add(() -> deliverToLane(request, new ReadResult(List.of(), false, sum, searchAt)));
      }
    }
    answerDeliveryExecutor.execute(() -> answers.forEach(Runnable::run));
    return more ? ReadOutcome.MORE : found.isEmpty() ? ReadOutcome.EMPTY : ReadOutcome.FOUND;
  }

  private void deliverToLane(OutboxReadRequest request, ReadResult answer) {
    lanes.get(request.seek().lease().lane()).deliverReadResult(request, answer);
  }

  private List<OutboxReadRequest> selectDueRequests(long nowNanos) {
    long backlogs = lanes.stream().filter(RelayLaneReadCallbacks::isBehind).count();
    rowLimitPerLane =
        memoryIsFull.getAsBoolean()
            ? 1
            : (int) Math.max(MIN_ROWS_PER_BACKLOG, ROWS_PER_READ / Math.max(1, backlogs));
    Deque<OutboxReadRequest> selected = new ArrayDeque<>();
    int start = nextStartLane;
    int widest = lanes.size();
    int rows = 0;
    long bytes = 0;
    dueLaneLeftOut = false;
    for (int i = 0; i < lanes.size(); i++) {
      int lane = (start + i) % lanes.size();
      OutboxReadRequest request = lanes.get(lane).pendingRequest();
      if (request == null
          || nowNanos - OutboxReadScheduler.laneReadDueAtNanos(request, readAtNanosByLane[lane])
              < 0) {
        continue;
      }
      if (selected.size() >= Math.min(widest, maxLanesPerReadByLane[lane])
          || (request.laneIsBehind() && (rows >= ROWS_PER_READ || bytes >= BYTES_PER_READ))) {
        nextStartLane = dueLaneLeftOut ? nextStartLane : lane;
        dueLaneLeftOut = true;
        continue;
      }
      readAtNanosByLane[lane] = nowNanos;
      widest = Math.min(widest, maxLanesPerReadByLane[lane]);
      if (request.laneIsBehind()) {
        selected.addLast(request);
        int most = limitRows(request.seek()).read().most();
        // A read that excludes busy keys may scan its whole lane.
        rows += request.excludesBusyKeys() ? OutboxLaneReadPlanner.MAX_READ_ROWS : most;
        bytes += most * request.expectedBodyBytes();
      } else {
        selected.addFirst(request);
      }
    }
    return List.copyOf(selected);
  }

  /**
   * Limits how many rows are requested for a lane, to a few after a failed or empty read, which
   * large rows may cause.
   */
  private LaneSeek limitRows(LaneSeek seek) {
    LaneRead read = seek.read();
    int most =
        maxLanesPerReadByLane[read.lease().lane()] < lanes.size()
            ? Math.min(rowLimitPerLane, OutboxLaneReadPlanner.MIN_READ_ROWS)
            : rowLimitPerLane;
    LaneRead fewer =
        new LaneRead(read.lease(), read.known(), read.knownBytes(), Math.min(most, read.most()));
    return new LaneSeek(fewer, seek.from(), seek.except(), seek.sum());
  }
}
