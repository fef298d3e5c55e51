// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The messages that a consumer holds in memory, by lane. Confined to the polling thread. */
public final class HeldMessages {
  /** The assumed size of a message before any has arrived: 1 MiB. */
  private static final int FIRST_GUESS = 1 << 20;

  /** The most messages that are kept for {@link #takeLeft}. */
  private static final int MOST_LEFT = 1_000;

  private final EarlierDeliveries earlier;
  private final int overhead;
  private final Function<Integer, LaneMessages> newLane;
  private final Map<Integer, LaneMessages> lanes = new HashMap<>();
  private final List<InFlightMessage> left = new ArrayList<>();
  private int messages;
  private int unsaved;
  private long bytes;
  private int largest = FIRST_GUESS;

  public HeldMessages() {
    this(new EarlierDeliveries(), "", false, 0);
  }

  /**
   * Starts with no message held.
   *
   * @param overhead the bytes that each message counts besides its content
   */
  public HeldMessages(EarlierDeliveries earlier, String group, boolean orderPerLane, int overhead) {
    this.overhead = overhead;
    this.newLane = lane -> new LaneMessages(lane, group, orderPerLane);
    this.earlier = earlier;
  }

  /** The messages of a lane; null if nothing has arrived by it during this assignment. */
  @Nullable LaneMessages find(int lane) {
    return lanes.get(lane);
  }

  public LaneMessages lane(int lane) {
    return lanes.computeIfAbsent(lane, newLane);
  }

  /** Removes lanes: their messages no longer count, and no more of them are started. */
  public List<LaneMessages> remove(Collection<Integer> gone) {
    List<LaneMessages> removed = new ArrayList<>();
    for (Integer lane : List.copyOf(gone)) {
      LaneMessages ended = lanes.remove(lane);
      if (ended != null) {
        ended.close();
        unlink(ended);
        messages -= ended.messages;
        unsaved -= ended.unsaved;
        bytes -= ended.bytes;
        removed.add(ended);
      }
    }
    return removed;
  }

  /** Unlinks all messages, so that one whose handler hangs does not keep the others in memory. */
  private void unlink(LaneMessages lane) {
    for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = lane.oldest()) {
      lane.remove(inFlight);
      if (inFlight.steps() == 0 && !inFlight.isControlRecord()) {
        earlier.unseen(inFlight);
      }
      if (inFlight.isRunning() && left.size() < MOST_LEFT) {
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

  /** A copy of the messages, lane by lane and the oldest first. */
  public List<InFlightMessage> list() {
    List<InFlightMessage> all = new ArrayList<>(messages);
    for (LaneMessages lane : lanes.values()) {
      for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = inFlight.next) {
        all.add(inFlight);
      }
    }
    return all;
  }

  /** Starts no more messages of any lane; they still count until their lanes are removed. */
  public List<LaneMessages> close() {
    lanes.values().forEach(LaneMessages::close);
    return List.copyOf(lanes.values());
  }

  public Collection<Integer> lanes() {
    return lanes.keySet();
  }

  public void arrived(InFlightMessage inFlight) {
    int size = Math.max(0, inFlight.delivery.size()) + overhead;
    inFlight.size = size;
    largest = largest(largest, size);
    inFlight.lane.largest = largest(inFlight.lane.largest, size);
    inFlight.lane.add(inFlight);
    inFlight.lane.messages++;
    inFlight.lane.bytes += size;
    messages++;
    bytes += size;
  }

  /**
   * Updates the size of the largest recent message. It decays, so that a large message is forgotten
   * within some hundred smaller ones.
   */
  private static int largest(int before, int size) {
    return Math.max(Math.max(1, size), before - before / 64);
  }

  /** A message is finished, and stays until the gap store has saved that. */
  public void awaitsSave(InFlightMessage inFlight) {
    if (lanes.get(inFlight.lane.lane) == inFlight.lane) {
      inFlight.lane.unsaved++;
      unsaved++;
    }
  }

  /** The lanes with finished messages that wait for the gap store. */
  public List<Integer> unsavedLanes() {
    return all().stream().filter(lane -> lane.unsaved > 0).map(lane -> lane.lane).toList();
  }

  /** The messages that are still work for handlers. */
  public int unfinished() {
    return messages - unsaved;
  }

  public void settled(InFlightMessage inFlight) {
    if (lanes.get(inFlight.lane.lane) == inFlight.lane) {
      int size = inFlight.size;
      inFlight.lane.remove(inFlight);
      inFlight.lane.messages--;
      inFlight.lane.bytes -= size;
      messages--;
      if (inFlight.lane.unsaved > 0) {
        inFlight.lane.unsaved--;
        unsaved--;
      }
      bytes -= size;
    }
  }

  public int messages() {
    return messages;
  }

  public long bytes() {
    return bytes;
  }

  /** The size of the largest recent message of any lane; a guess at first. */
  int largest() {
    return largest;
  }
}
