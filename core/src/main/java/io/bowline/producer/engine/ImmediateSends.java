// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.message.Message;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What a relay needs of its producer. The batch path never waits for room, since a lease may end
 * meanwhile, and each message has its own future, so that a slow one holds back no other key.
 */
public interface ImmediateSends {
  /**
   * A message with the number of its key.
   *
   * @param number 0 if it has no key, or if the producer has no store of key sequences
   * @param again whether it was sent under that number before
   * @param place null unless it is part of a run
   */
  record Numbered(Message message, long number, boolean again, @Nullable RunPlace place) {}

  /** Whether the messages of a {@linkplain RunPlace run} can be in flight together. */
  boolean sendsRuns();

  /** The sequence in which this producer numbers the messages of a lane. */
  SentChain chain(String topic, int lane);

  /** Called before the first run of a lane. May wait for the broker. */
  void prepareRuns(String topic, int lane);

  /** Sends a message of a run. Unlike the batch path, it waits for room. */
  CompletableFuture<Receipt> send(Message message, RunPlace place);

  /**
   * Sends the first of these messages, as many as need no wait; perhaps none. No other thread may
   * send their keys meanwhile.
   *
   * @return the futures of those that were taken
   */
  List<CompletableFuture<Receipt>> sendNow(List<Numbered> messages);

  /**
   * The relay takes over keys from another one, which may have noticed a growth of their topic
   * sooner or later. Later messages wait for a new lookup of their lanes. Does not wait.
   */
  void lookUpLanesAgain();

  /**
   * Why attempts in a lane fail, which the futures do not show while they are repeated; empty after
   * a confirm. Without a failed attempt, a lost connection counts. Does not wait.
   *
   * @param lane negative for any lane
   */
  Optional<TransportException> lastFailure(String topic, int lane);
}
