// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.message.Message;
import io.bowline.producer.SendReport;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a relay needs of its producer. The batch path never waits for room, since a lease may end
 * meanwhile, and each message has its own future, so that a slow one holds back no other key.
 */
public interface RelayProducer {
  /**
   * A message with the number of its key.
   *
   * @param number 0 if it has no key, or if its outbox does not number keys
   * @param isResend whether it was sent under that number before
   * @param pipelinePosition its place among several messages of its key that are in flight
   *     together; null if it is sent alone
   */
  record NumberedMessage(
      Message message,
      long number,
      boolean isResend,
      @Nullable KeyPipelinePosition pipelinePosition) {}

  /**
   * A message that the producer has taken.
   *
   * @param numberChecked whether its number is compared with the last one of its key. It is not if
   *     the message was sent before, or was rejected before it entered the window
   */
  record StartedSend(SendFuture result, boolean numberChecked) {}

  /**
   * Whether several messages of one key can be in flight together, because the transport stores
   * none of them after an earlier one was refused.
   */
  boolean canPipelineSendsOfKey();

  /** The sequence in which this producer numbers the messages of a lane. */
  SentChain chainIdOf(String topic, int lane);

  /**
   * Prepares a lane for several messages of one key to be in flight together. Called before the
   * lane's first such send; may wait for the broker.
   */
  void prepareLaneForPipelining(String topic, int lane);

  /** Sends a message. Unlike the batch path, it waits for room. */
  StartedSend send(NumberedMessage message);

  /**
   * Sends the first of these messages, as many as need no wait; perhaps none. No other thread may
   * send their keys meanwhile.
   *
   * @return those that were taken
   */
  List<StartedSend> sendWhatFitsWithoutWaiting(List<NumberedMessage> messages);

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

  /**
   * Takes a share of the memory budget for the relay's rows, until this producer is closed.
   *
   * @param heapDivisor the share is at most one of so many parts of the heap
   * @param usedBytes the bytes of the rows that the relay holds
   * @return its current size in bytes
   */
  LongSupplier reserveMemory(int heapDivisor, LongSupplier usedBytes);

  /**
   * Makes no further attempt for the messages that the producer has now, and has the transport drop
   * those that are not written yet. Their sends then fail. Does not wait.
   */
  void withdrawSends();

  /** Returns a test of whether all messages that the producer has now have their results. */
  BooleanSupplier completionCheckOfOpenSends();

  /** Repeats at once the attempts that wait for a back-off. */
  void retryNow();

  /** Waits at most this long for the sends in flight, and gives up the others. */
  SendReport close(Duration timeout);
}
