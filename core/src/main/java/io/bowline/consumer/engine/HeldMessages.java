// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages that a consumer holds in memory, by lane, and how many more it may request. Confined
 * to the polling thread.
 */
public final class HeldMessages {
  /** The most messages of one poll. */
  private static final int MAX_POLL = 500;

  /** The assumed size of a body before any has arrived: 1 MiB. */
  private static final int FIRST_GUESS = 1 << 20;

  /** The most messages that are kept for {@link #takeLeft}. */
  private static final int MOST_LEFT = 1_000;

  private final int maxMessages;
  private final long maxBytes;
  private final EarlierDeliveries earlier;
  private final Map<Integer, LaneMessages> lanes = new HashMap<>();
  private final List<InFlightMessage> left = new ArrayList<>();
  private int messages;
  private long bytes;
  private int largest = FIRST_GUESS;

  public HeldMessages(int maxMessages, long maxBytes) {
    this(maxMessages, maxBytes, new EarlierDeliveries());
  }

  public HeldMessages(int maxMessages, long maxBytes, EarlierDeliveries earlier) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
    this.earlier = earlier;
  }

  public LaneMessages lane(int lane) {
    return lanes.computeIfAbsent(lane, LaneMessages::new);
  }

  /** Removes lanes: their messages no longer count, and no more of them are started. */
  public List<LaneMessages> remove(Collection<Integer> gone) {
    List<LaneMessages> removed = new ArrayList<>();
    for (Integer lane : List.copyOf(gone)) {
      LaneMessages ended = lanes.remove(lane);
      if (ended != null) {
        ended.close();
        letGo(ended);
        messages -= ended.messages;
        bytes -= ended.bytes;
        removed.add(ended);
      }
    }
    return removed;
  }

  /** Unlinks all messages, so that one whose handler hangs does not keep the others in memory. */
  private void letGo(LaneMessages lane) {
    for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = lane.oldest()) {
      lane.remove(inFlight);
      if (inFlight.steps() == 0 && !inFlight.skipped) {
        earlier.unseen(inFlight);
      }
      if (inFlight.isAtWork() && left.size() < MOST_LEFT) {
        left.add(inFlight);
      }
    }
  }

  /** Messages whose handlers were running when their lanes were removed, since the last call. */
  public List<InFlightMessage> takeLeft() {
    List<InFlightMessage> taken = List.copyOf(left);
    left.clear();
    return taken;
  }

  /** The lanes with messages in memory. */
  public Collection<LaneMessages> all() {
    return lanes.values();
  }

  /** Starts no more messages of any lane; they still count until their lanes are removed. */
  List<LaneMessages> close() {
    lanes.values().forEach(LaneMessages::close);
    return List.copyOf(lanes.values());
  }

  Collection<Integer> lanes() {
    return lanes.keySet();
  }

  public void arrived(InFlightMessage inFlight) {
    int size = inFlight.delivery.body().length;
    largest = Math.max(size, largest - largest / 64);
    inFlight.lane.add(inFlight);
    inFlight.lane.messages++;
    inFlight.lane.bytes += size;
    messages++;
    bytes += size;
  }

  public void settled(InFlightMessage inFlight) {
    if (lanes.get(inFlight.lane.lane) == inFlight.lane) {
      int size = inFlight.delivery.body().length;
      inFlight.lane.remove(inFlight);
      inFlight.lane.messages--;
      inFlight.lane.bytes -= size;
      messages--;
      bytes -= size;
    }
  }

  public int messages() {
    return messages;
  }

  public long bytes() {
    return bytes;
  }

  /**
   * How many more messages to request. It is 0 until a fair share of the limit is free, so that a
   * full consumer requests batches, not single messages.
   */
  public int room() {
    return room(fairShare());
  }

  /** The same, if this many free places are worth a request. */
  int room(int fewest) {
    int free = maxMessages - messages;
    boolean crowded = free < fewest || bytes >= maxBytes;
    if (crowded && messages > 0) {
      return 0;
    }
    long byBytes = Math.max(1, (maxBytes - bytes) / Math.max(1, largest));
    return (int) Math.min(Math.min(free, MAX_POLL), byBytes);
  }

  private int fairShare() {
    return Math.max(1, maxMessages / 4);
  }

  /** How many messages must be acknowledged before there is room; at least 1. */
  int untilRoom() {
    return Math.max(1, fairShare() - (maxMessages - messages));
  }
}
