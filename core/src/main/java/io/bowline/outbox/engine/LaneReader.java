// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.engine.ReadRequests.Request;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Serves the requests of all lanes with one read at a time. Lanes that are not behind are in every
 * read, and come first, so that the backlog of another lane does not delay them. Those that are
 * behind share the rest round-robin. For one thread.
 */
final class LaneReader {
  /** One read serves the backlogs of about so many lanes, which bounds its rows and bytes. */
  private static final int BACKLOGS = 4;

  private static final int ROWS = BACKLOGS * ReadPacing.BATCH;

  /** Lanes with a backlog share those rows, but each that is served may read so many. */
  private static final int LEAST_SHARE = 250;

  private static final long BYTES = BACKLOGS * ReadPacing.READ_BYTES;

  /** How long a lane is left out after a read of it alone has failed: 1 s. */
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.SECONDS.toNanos(1);

  /**
   * The result of a read.
   *
   * @param found whether the store had anything to do or to return
   * @param more whether it has further rows
   */
  record Result(int rows, boolean found, boolean more) {}

  private final List<RelayLane> lanes;
  private final RelayParts parts;
  private final LanePolls polls;

  /** When each lane was last read, or when its pause after a failure ends. */
  private final long[] readAt;

  /** The lane that is considered first. */
  private int first;

  /**
   * For each lane, the most lanes of a read that includes it. That halves with each failure, so a
   * lane that cannot be read ends up alone, and does not stop the others. A lane that got no rows
   * beside others is read alone too: a message that exceeds the bytes of a read is only returned as
   * its first row.
   */
  private final int[] width;

  /** Whether the last selection has left out a lane that wants rows. */
  private boolean leftOut;

  /** The most rows of one lane in the current read. */
  private int share;

  LaneReader(List<RelayLane> lanes, RelayParts parts, LanePolls polls) {
    this.lanes = lanes;
    this.parts = parts;
    this.polls = polls;
    this.readAt = new long[lanes.size()];
    this.width = new int[lanes.size()];
    Arrays.fill(width, lanes.size());
    Arrays.fill(readAt, parts.nanos());
  }

  /** Reads once, and passes the rows to their lanes. */
  Result read() {
    share = share();
    List<Request> requests = select();
    List<LaneRead> reads = requests.stream().map(request -> limited(request.read())).toList();
    Map<LaneLease, List<OutboxRow>> found = reads.isEmpty() ? Map.of() : poll(reads);
    boolean cut = found.values().stream().mapToLong(Rows::size).sum() >= BYTES / 2;
    int count = found.values().stream().mapToInt(List::size).sum();
    boolean more = false;
    for (int i = 0; i < requests.size(); i++) {
      Request request = requests.get(i);
      LaneLease lease = request.read().lease();
      List<OutboxRow> rows = found.get(lease);
      if (rows != null) {
        boolean behind = cut || rows.isEmpty() || rows.size() >= reads.get(i).most();
        lanes.get(lease.lane()).deliver(request, rows, behind);
        more |= behind;
        if (rows.isEmpty() && count > 0) {
          width[lease.lane()] = 1;
        }
      } else if (request.plan().behind()) {
        lanes.get(lease.lane()).deliver(request, List.of(), false);
      }
    }
    if (leftOut) {
      parts.wakeReader().run();
    }
    boolean behindSkipped = notifySkippingLanes();
    return new Result(count, !found.isEmpty() || behindSkipped, more || leftOut);
  }

  private List<Request> select() {
    long now = parts.nanos();
    Deque<Request> selected = new ArrayDeque<>();
    int start = first;
    int widest = lanes.size();
    int rows = 0;
    long bytes = 0;
    leftOut = false;
    for (int i = 0; i < lanes.size(); i++) {
      int lane = (start + i) % lanes.size();
      Request request = lanes.get(lane).request();
      if (request == null || now - readAt[lane] < request.plan().pause()) {
        continue;
      }
      boolean behind = request.plan().behind();
      if (selected.size() >= Math.min(widest, width[lane])
          || (behind && (rows >= ROWS || bytes >= BYTES))) {
        first = leftOut ? first : lane;
        leftOut = true;
        continue;
      }
      readAt[lane] = now;
      widest = Math.min(widest, width[lane]);
      if (behind) {
        selected.addLast(request);
        int most = limited(request.read()).most();
        rows += most;
        bytes += most * request.plan().size();
      } else {
        selected.addFirst(request);
      }
    }
    return List.copyOf(selected);
  }

  private int share() {
    if (parts.memory().isFull()) {
      return 1;
    }
    long backlogs = lanes.stream().filter(RelayLane::isBehind).count();
    return (int) Math.max(LEAST_SHARE, ROWS / Math.max(1, backlogs));
  }

  /** Asks for few rows after a failed or empty read, which large rows may have caused. */
  private LaneRead limited(LaneRead read) {
    boolean narrowed = width[read.lease().lane()] < lanes.size();
    int most = narrowed ? Math.min(share, ReadPacing.FEWEST) : share;
    return most < read.most()
        ? new LaneRead(read.lease(), read.known(), read.knownBytes(), most)
        : read;
  }

  private Map<LaneLease, List<OutboxRow>> poll(List<LaneRead> reads) {
    try {
      Map<LaneLease, List<OutboxRow>> found = polls.poll(reads, BYTES);
      reads.forEach(read -> width[read.lease().lane()] = lanes.size());
      return found;
    } catch (RuntimeException | Error failure) {
      reads.forEach(read -> width[read.lease().lane()] = Math.max(1, reads.size() / 2));
      if (reads.size() == 1) {
        readAt[reads.get(0).lease().lane()] = parts.nanos() + PAUSE_AFTER_FAILURE;
      }
      throw failure;
    }
  }

  /** A lane that skips rows reads by itself, once it is known that others follow them. */
  private boolean notifySkippingLanes() {
    Map<LaneLease, Long> positions = new HashMap<>();
    for (RelayLane lane : lanes) {
      LaneLease lease = lane.lease();
      OptionalLong position = lane.position();
      if (lease != null && position.isPresent()) {
        positions.put(lease, position.getAsLong());
      }
    }
    if (positions.isEmpty() || !(parts.store() instanceof SeekableOutboxStore store)) {
      return false;
    }
    Set<LaneLease> behind = store.readAfter(positions, 1, 1).keySet();
    behind.forEach(lease -> lanes.get(lease.lane()).readAgain());
    return !behind.isEmpty();
  }
}
