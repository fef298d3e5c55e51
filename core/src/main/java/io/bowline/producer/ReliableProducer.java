// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.message.Message;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends messages. Thread-safe; made by {@link ProducerBuilder#open}. */
public interface ReliableProducer extends AutoCloseable {

  /**
   * Sends a message. Messages of one key are stored in the order of the calls, also through
   * retries.
   *
   * <p>Waits at most {@link ProducerBuilder#maxBlock} while the window has no room for its lane or
   * for an id from a store; otherwise returns at once. The future completes within the {@link
   * ProducerBuilder#deadline}, on one thread that all sends of this producer share: dependent
   * stages must not block, or must use the {@code …Async} methods.
   *
   * <p>Check the future: outside a handler, a send that fails is only logged. A handler's call ends
   * when its sends have ended, and fails with a failure that the handler has not seen. It has seen
   * one if it has waited for the future or a stage of it, or attached {@code exceptionally} or
   * {@code handle}. A JVM that exits waits for open sends, at most for the deadline.
   *
   * <p>If Kafka refuses a message unexpectedly, as by a schema validation, the sends in flight to
   * all topics are repeated in their order, and some are stored twice. If a topic is deleted and
   * created again, its sends in flight keep their order only with the client property {@code
   * max.in.flight.requests.per.connection=1}.
   *
   * <p>In a transaction of an inbox or an outbox, or a writable one of the Spring starter's
   * application, the message is held, and a rollback drops it. It leaves just before the commit,
   * which waits at most 10 s for the confirm, and fails without it. The future completes at once,
   * with a receipt that {@linkplain Receipt#awaitsCommit awaits the commit}. If the send throws,
   * the transaction cannot commit. {@link OutsideTransaction} sends at once.
   *
   * @return the receipt once the broker has stored the message; otherwise fails with a {@link
   *     SendException}, which is {@link Outcome#REJECTED} or {@link Outcome#UNKNOWN}
   * @throws IllegalArgumentException if a handler sends its message to its own topic under the same
   *     id, which its inbox or dedupe store would skip
   * @throws IllegalStateException if its transaction holds 1,000 messages or 16 MiB already
   */
  CompletableFuture<Receipt> send(Message message);

  /**
   * Sends several messages as {@link #send} does, with less work for each: those of a key are
   * stored in the order of the list. The list may be larger than the window. Waits for room at most
   * {@link ProducerBuilder#maxBlock} for all of them together. If one finds no room, it and all
   * later ones of its lane are REJECTED, so that no key has a hole; if no lane has room, all later
   * ones are; if a topic cannot be looked up, all later ones of that topic are.
   *
   * @return the results, once all messages have one; it never fails because of a message
   * @throws NullPointerException if a message is null; then nothing is sent
   */
  CompletableFuture<BatchResult> sendAll(List<Message> messages);

  /**
   * Waits at most this long until all sends that were in flight at the call have an outcome and
   * their futures, or those of their batches, are complete. Other sends continue meanwhile. The
   * future of a send that ended right before the call may complete a moment after the return.
   *
   * @return the ids of those that are still in flight; empty if there are none
   */
  List<String> flush(Duration timeout);

  /**
   * Retries everything that waits for a back-off at once, for example when an operator knows that
   * the broker is back. Later back-offs are not shortened, nor are waits inside the broker's
   * client, such as for a connection.
   */
  void retryNow();

  /**
   * Rejects new sends and waits at most this long for those in flight. What is then unresolved
   * fails at once: REJECTED if it was never handed to the broker's client or all attempts were
   * proven not stored, otherwise UNKNOWN.
   *
   * @return how all sends ended, and by id those that were in flight when the closing began
   */
  SendReport close(Duration timeout);

  /** As {@link #close(Duration)}, with the deadline of a send as the timeout. */
  @Override
  void close();
}
