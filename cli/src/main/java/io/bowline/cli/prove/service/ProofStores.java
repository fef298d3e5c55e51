// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * The stores that one run of {@code bowline prove} creates in a database, separate from those of
 * any service, with a record of each handler's effect. Thread-safe.
 */
public abstract class ProofStores {
  static final String OUTBOX_NAME = "prove";

  /** Appends messages in one transaction, which is rolled back if its last step throws. */
  interface OutboxAppender {
    void append(List<Message> messages, Callable<Boolean> lastStep) throws Exception;
  }

  ProofStores() {}

  /** Names the run's stores for a person, such as {@code tables that begin with prove_1a2b_}. */
  public abstract String description();

  /** Which kinds of store a run uses. */
  public abstract String describeStoreKinds();

  /** The name and version of the database. */
  public abstract String readServerVersion() throws SQLException;

  public abstract void create() throws SQLException;

  /** Passes an outbox to a sender, and releases its connections afterwards. */
  abstract void withOutbox(BiConsumer<OutboxStore, OutboxAppender> sender);

  /**
   * Adds the stores to a consumer, passes the handlers of an inbox to a member, and releases their
   * connections afterwards.
   *
   * @param afterEffects runs in the transaction after the effects, so that its failure has some to
   *     roll back
   */
  abstract void withInbox(
      ConsumerBuilder consumer,
      String group,
      BatchHandler afterEffects,
      BiConsumer<Handler, BatchHandler> member);

  /**
   * Passes the message number of each effect recorded after a position to the callback, in order,
   * and advances that position.
   */
  public abstract void readEffects(AtomicLong lastReadPosition, LongConsumer messages)
      throws SQLException;

  /** Passes the number of each message that is still in the outbox to the callback. */
  public abstract void readOutbox(LongConsumer messages) throws SQLException;

  /** Passes the number of each message that is still in the retry store to the callback. */
  public abstract void readRetries(LongConsumer messages) throws SQLException;

  /** Drops the tables or collections that this run of {@code bowline prove} has created. */
  public abstract void drop() throws SQLException;
}
