// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.ReadPace.Outcome;
import io.bowline.outbox.engine.reading.Request.Answer;
import io.bowline.outbox.engine.sending.Rows;
import io.bowline.outbox.engine.store.RelayStore;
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
public final class LaneReader {
  /** One read serves the backlogs of about this many lanes, which bounds its rows and bytes. */
  private static final int BACKLOGS = 4;

  private static final int ROWS = BACKLOGS * LaneReads.BATCH;

  /** The smallest share of a read's rows for a lane with a backlog, unless memory is full. */
  private static final int LEAST_SHARE = 250;

  private static final long BYTES = BACKLOGS * LaneReads.READ_BYTES;

  private final RelayStore store;
  private final List<? extends ReadingLane> lanes;
  private final ReadPace pace;
  private final BooleanSupplier memoryIsFull;
  private final Executor deliveries;
  private final LongSupplier nanos;

  /** When each lane was last read, or when its pause after a failure ends. */
  private final long[] readAt;

  /** The lane at which the round-robin selection for the next read begins. */
  private int first;

  /**
   * For each lane, the most lanes that a read including it may have. The limit halves with each
   * failure, so an unreadable lane ends up alone and does not stop the others. A lane whose rows
   * did not fit into a shared read is read alone too: a message that exceeds the byte limit is
   * returned only as the first row of a read.
   */
  private final int[] width;

  /** Whether the last read has left out a lane whose request was due. */
  private boolean leftOut;

  /** The row limit per lane of the current read, and the number of rows that the read returned. */
  private int share;

  private int returned;

  /**
   * @param deliveries runs the passing of one read to its lanes, on the calling thread
   */
  public LaneReader(
      RelayStore store,
      List<? extends ReadingLane> lanes,
      ReadPace pace,
      BooleanSupplier memoryIsFull,
      Executor deliveries,
      LongSupplier nanos) {
    this.store = store;
    this.lanes = lanes;
    this.pace = pace;
    this.memoryIsFull = memoryIsFull;
    this.deliveries = deliveries;
    this.nanos = nanos;
    this.readAt = new long[lanes.size()];
    this.width = new int[lanes.size()];
    Arrays.fill(width, lanes.size());
    Arrays.fill(readAt, nanos.getAsLong());
  }

  /** When the next read is due, for the requests that are open now. */
  long dueAt() {
    long due = pace.pollDueAt();
    for (int lane = 0; lane < lanes.size(); lane++) {
      Request request = lanes.get(lane).request();
      if (request != null && (request.behind() || leftOut)) {
        long ofLane = pace.backlogDueAt(request, readAt[lane]);
        due = ofLane - due < 0 ? ofLane : due;
      }
    }
    return due;
  }

  /** Reads once, and passes the rows to their lanes. */
  public Outcome read(Consumer<Throwable> failures) {
    long begun = nanos.getAsLong();
    pace.beginRead(begun);
    Outcome outcome = Outcome.FAILED;
    try {
      List<Request> requests = select(begun);
      outcome = requests.isEmpty() ? Outcome.NOT_ASKED : serve(requests, begun);
    } catch (RuntimeException | Error failure) {
      failures.accept(failure);
    }
    pace.endRead(outcome, returned, begun, nanos.getAsLong());
    return outcome;
  }

  private Outcome serve(List<Request> requests, long begun) {
    List<LaneSeek> seeks = requests.stream().map(request -> limit(request.seek())).toList();
    List<Request> searches = requests.stream().filter(Request::isSearch).toList();
    LanePages pages;
    try {
      pages = store.readLanes(seeks, BYTES);
    } catch (RuntimeException | Error failure) {
      seeks.forEach(seek -> width[seek.lease().lane()] = Math.max(1, seeks.size() / 2));
      if (seeks.size() == 1) {
        readAt[seeks.get(0).lease().lane()] = nanos.getAsLong() + ReadPace.LONGEST;
      }
      for (Request search : searches) { // an open search would block the lane's ordinary reads
        deliver(
            search, new Answer(List.of(), false, null, pace.endSearch(begun, nanos.getAsLong())));
      }
      throw failure;
    }
    long searchAt = searches.isEmpty() ? begun : pace.endSearch(begun, nanos.getAsLong());
    Map<LaneLease, List<OutboxRow>> found = pages.rows();
    boolean cut = found.values().stream().mapToLong(Rows::size).sum() >= BYTES / 2;
    returned = found.values().stream().mapToInt(List::size).sum();
    List<Runnable> answers = new ArrayList<>();
    boolean more = leftOut || !searches.isEmpty();
    for (int i = 0; i < requests.size(); i++) {
      Request request = requests.get(i);
      LaneLease lease = seeks.get(i).lease();
      List<OutboxRow> rows = found.get(lease);
      Long sum = pages.sums().get(lease);
      width[lease.lane()] = rows != null && rows.isEmpty() && returned > 0 ? 1 : lanes.size();
      if (rows != null) {
        boolean behind = cut || rows.isEmpty() || rows.size() >= seeks.get(i).read().most();
        answers.add(() -> deliver(request, new Answer(rows, behind, sum, searchAt)));
        more |= behind;
      } else if (request.behind() || sum != null) {
        answers.add(() -> deliver(request, new Answer(List.of(), false, sum, searchAt)));
      }
    }
    deliveries.execute(() -> answers.forEach(Runnable::run));
    return more ? Outcome.MORE : found.isEmpty() ? Outcome.EMPTY : Outcome.FOUND;
  }

  private void deliver(Request request, Answer answer) {
    lanes.get(request.seek().lease().lane()).deliver(request, answer);
  }

  private List<Request> select(long now) {
    long backlogs = lanes.stream().filter(ReadingLane::isBehind).count();
    share =
        memoryIsFull.getAsBoolean() ? 1 : (int) Math.max(LEAST_SHARE, ROWS / Math.max(1, backlogs));
    Deque<Request> selected = new ArrayDeque<>();
    int start = first;
    int widest = lanes.size();
    int rows = 0;
    long bytes = 0;
    leftOut = false;
    for (int i = 0; i < lanes.size(); i++) {
      int lane = (start + i) % lanes.size();
      Request request = lanes.get(lane).request();
      if (request == null || now - ReadPace.laneDueAt(request, readAt[lane]) < 0) {
        continue;
      }
      if (selected.size() >= Math.min(widest, width[lane])
          || (request.behind() && (rows >= ROWS || bytes >= BYTES))) {
        first = leftOut ? first : lane;
        leftOut = true;
        continue;
      }
      readAt[lane] = now;
      widest = Math.min(widest, width[lane]);
      if (request.behind()) {
        selected.addLast(request);
        int most = limit(request.seek()).read().most();
        rows += request.isSearch() ? LaneReads.BATCH : most; // a search may scan its whole lane
        bytes += most * request.size();
      } else {
        selected.addFirst(request);
      }
    }
    return List.copyOf(selected);
  }

  /** Caps a seek's rows, to a few after a failed or empty read, which large rows may cause. */
  private LaneSeek limit(LaneSeek seek) {
    LaneRead read = seek.read();
    int most =
        width[read.lease().lane()] < lanes.size() ? Math.min(share, LaneReads.FEWEST) : share;
    LaneRead fewer =
        new LaneRead(read.lease(), read.known(), read.knownBytes(), Math.min(most, read.most()));
    return new LaneSeek(fewer, seek.from(), seek.except(), seek.sum());
  }
}
