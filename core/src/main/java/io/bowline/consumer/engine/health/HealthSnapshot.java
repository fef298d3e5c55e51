// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.admission.Gate.Obstacle;
import io.bowline.engine.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a consumer at one moment; times are nanoseconds of one clock.
 *
 * @param loop its polling
 * @param held what is in memory
 * @param calls the latest calls of its handler
 * @param gate whether calls may start
 * @param outside what is wrong with the broker's connections and the stores, a sentence each
 * @param flow what keeps messages from arriving
 * @param losses how often lanes were lost within the last 10 min
 */
public record HealthSnapshot(
    Loop loop,
    Held held,
    Calls calls,
    Gate.State gate,
    List<String> outside,
    Flow flow,
    int losses) {

  /**
   * What keeps messages from arriving.
   *
   * @param lanes the lanes that wait for a key
   * @param unreadable why the transport cannot read, and since when; null if it can
   * @param fenced the lanes that wait at a fence, by their numbers
   */
  record Flow(List<WaitingLane> lanes, @Nullable Obstacle unreadable, Map<Integer, Fenced> fenced) {
    static final Flow FREE = new Flow(List.of(), null, Map.of());
  }

  /** The lane for which a new one waits, and since when. */
  record Fenced(int parent, long since) {}

  /**
   * A lane that takes no more messages because of one key.
   *
   * @param limit the limit of the transport that it has reached; null for its share of the memory
   * @param key null for a message without one
   * @param messages how many messages of the key are in memory
   * @param id that of the first of them
   * @param failure the class of what its handler threw; or empty
   * @param since when the cause was first seen
   */
  record WaitingLane(
      int lane,
      @Nullable String limit,
      @Nullable String key,
      int messages,
      String id,
      Cause cause,
      String failure,
      long since) {

    /** Why the messages of the key stay in memory. */
    enum Cause {
      FAILING,
      /** The first message of the key is deferred without using up attempts. */
      POSTPONED,
      /** One message of the key after another fails, and goes to the dead letters. */
      ALL_FAILING,
      DEAD_LETTER,
      LONG_CALL,
      /** The messages of the key are being moved into the retry store. */
      STORE,
      /** The messages of the key arrive faster than they are handled. */
      BUSY
    }
  }

  /** The state of the polling thread. */
  enum Phase {
    WORKING,
    /** The subscription failed, and the consumer is joining the group again. */
    JOINING,
    CLOSING,
    CLOSED,
    /** The thread was terminated by an unexpected exception. */
    DIED
  }

  /**
   * The state of the poll loop.
   *
   * @param polled when the last iteration was done
   * @param triedToJoin when the subscription or an attempt to join again last failed
   * @param settled when a message was last acknowledged
   * @param trouble the exception that ended the subscription or the thread; or empty
   */
  record Loop(Phase phase, long polled, long triedToJoin, long settled, String trouble) {}

  /**
   * What is in memory.
   *
   * @param messages how many messages
   * @param since since when there are any
   * @param running the message whose handler has been running for longest
   * @param failing the message that has been failing, or was deferred, for longest
   * @param undelivered how many messages wait for the confirm of their dead letter
   * @param unsaved how many are done, and wait for the gap store before they are acknowledged
   * @param unstored how many keys wait for an answer of the retry store
   */
  record Held(
      int messages,
      long since,
      @Nullable Place running,
      @Nullable Place failing,
      int undelivered,
      int unsaved,
      int unstored) {
    static final Held NOTHING = new Held(0, 0, null, null, 0, 0, 0);
  }

  /**
   * A message that blocks others.
   *
   * @param message its id and place
   * @param since since when its handler runs, or fails
   * @param calls how many calls of its handler failed
   * @param behind how many later messages of its lane have arrived since
   */
  record Place(String message, long since, int calls, long behind) {}

  /**
   * The latest calls of the handler.
   *
   * @param failures how many failed since the last success
   * @param last the class of the last failure
   * @param store the store that threw it; null if the handler did
   * @param postponed why messages are postponed, and since when; null if they are not
   */
  record Calls(int failures, String last, @Nullable String store, @Nullable Obstacle postponed) {}

  /** A duration as text: {@code 6 min 10 s}. */
  static String span(long nanos) {
    return Durations.words(Duration.ofSeconds(Math.max(0, nanos) / 1_000_000_000));
  }
}
