// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.LateStart;
import io.bowline.jdbc.engine.durable.DurableRelayConnection;
import io.bowline.jdbc.engine.durable.DurableSender;
import io.bowline.jdbc.engine.durable.DurableWriter;
import io.bowline.jdbc.engine.durable.H2FileDataSource;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Pending;
import io.bowline.telemetry.Telemetry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Stores messages in a file and forwards them: for services without a database that must not lose
 * messages while the broker is down, even for hours, or while they are restarted. It is a {@link
 * JdbcOutbox} in an H2 file, with its relay.
 *
 * <pre>{@code
 * try (DurableProducer producer =
 *     DurableProducer.at(Path.of("/var/lib/shop/outbox"), "shop")
 *         .open(() -> Bowline.connect("kafka://localhost:9092"))) {
 *   String id = producer.send(Message.to("beans.deduct").key("user-7").text("100"));
 * }
 * }</pre>
 *
 * <p>When {@code send} has returned, the message will be sent as soon as the broker is available,
 * by this process or the next one that opens the file: at least once, always under its id, and in
 * order for each key. Only one process can open a file at a time. Needs {@code com.h2database:h2}
 * on the class path. {@code docs/operation/outbox.md} describes crashes, power failures and full
 * disks. Thread-safe.
 *
 * <p>Each commit writes about 15 KiB, and by default waits for two or three fsyncs. Calls that wait
 * together share a commit. The file shrinks within minutes after a backlog has been sent. A durable
 * producer has no interceptors.
 */
public final class DurableProducer implements AutoCloseable {
  /**
   * The longest pause between two attempts to connect to a broker that was not reached yet: 5 s.
   */
  public static final Duration CONNECTS_AT_LEAST_EVERY = LateStart.MAX_RETRY_DELAY;

  private final H2FileDataSource file;
  private final JdbcOutbox outbox;
  private final DurableRelayConnection relayConnection;
  private final DurableWriter writer;
  private final DurableSender sender;

  DurableProducer(
      H2FileDataSource file,
      JdbcOutbox outbox,
      DurableRelayConnection relayConnection,
      boolean syncsToDisk,
      Telemetry telemetry) {
    this.file = file;
    this.outbox = outbox;
    this.relayConnection = relayConnection;
    this.writer = new DurableWriter(file, outbox, syncsToDisk);
    this.sender = new DurableSender(outbox.name(), writer, telemetry);
  }

  /**
   * Configures a producer.
   *
   * @param path the file, without the ending {@code .mv.db}; its folder is created if it is
   *     missing. Each instance of a service needs its own, on a disk that outlives it
   * @param source the stable name of the producer, such as the service's name. Choose a new one if
   *     the file was lost, since its key numbers then start again
   */
  public static DurableProducerBuilder at(Path path, String source) {
    return new DurableProducerBuilder(path, source);
  }

  /**
   * Stores a message, and returns when it is written. Does not wait for the broker. In a
   * transaction, as {@link io.bowline.producer.ReliableProducer#send} describes it, the message is
   * written just before the commit, which fails if that does.
   *
   * @return its id, a new one if it has none
   * @throws OutboxFull if too many messages wait; it is not stored
   * @throws JdbcStoreException if it could not be written, for example on a full disk. If {@link
   *     JdbcStoreException#unknown()}, it may be stored all the same: send it again under the same
   *     id
   */
  public String send(Message message) {
    return send(List.of(message)).getFirst();
  }

  /**
   * Stores several messages in the order of the list, all or none: faster than one by one.
   *
   * @return their ids
   */
  public List<String> send(List<Message> messages) {
    return sender.storeOrStage(messages);
  }

  /** How many messages wait, and for how long. */
  public Pending pending() {
    return outbox.pending();
  }

  /**
   * Returns the outbox that is stored in this producer's file. Use it to list and unpark refused
   * messages, and to send messages again.
   */
  public JdbcOutbox outbox() {
    return outbox;
  }

  /** The relay, for its health; empty until the broker was reached for the first time. */
  public Optional<OutboxRelay> relay() {
    return relayConnection.relay();
  }

  /** Connects to the broker at once, and calls {@link OutboxRelay#retryNow}. */
  public void retryNow() {
    relayConnection.retryNow();
  }

  /**
   * Stops accepting messages, sends stored ones for as long as {@link OutboxRelay#close()} does,
   * disconnects and closes the file. Messages that are not confirmed by then stay in it.
   */
  @Override
  public void close() {
    relayConnection.close();
    writer.close();
    file.close();
  }
}
