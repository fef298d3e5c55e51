// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.InboxKills;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The main class of a consumer with an inbox. Its broker is in its own memory and starts empty with
 * it: it sends every message twice, under the same id. It prints how many were acknowledged, ends
 * gracefully after {@link ChildJvm#stopGracefully}, and at once when its standard input ends.
 */
public final class InboxProcess {
  private static final String GROUP = "billing";
  private static final int KEYS = 20;

  private final InboxProcessSettings settings;
  private final ParentProcessChannel parent;
  private final Set<String> handledIds = new HashSet<>();

  private InboxProcess(InboxProcessSettings settings, ParentProcessChannel parent) {
    this.settings = settings;
    this.parent = parent;
  }

  /**
   * Consumes messages through the inbox until this process is asked to stop, is killed, or its
   * parent has ended.
   */
  public static void main(String[] arguments) throws Exception {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    InboxProcess process = new InboxProcess(InboxProcessSettings.read(parent.input()), parent);
    try (Bowline bowline = Bowline.connect("memory://inbox")) {
      bowline.admin().ensure(TopicSpec.of(process.settings.topic()).lanes(4).groups(GROUP));
      ReliableConsumer consumer = process.startConsumer(bowline);
      parent.reportReady();
      process.sendEachMessageTwice(bowline);
      if (parent.awaitStopRequest()) {
        parent.print(consumer.close(ReliableConsumer.DEFAULT_DRAIN));
      }
      Runtime.getRuntime().halt(0);
    }
  }

  private ReliableConsumer startConsumer(Bowline bowline) throws ReflectiveOperationException {
    InboxKills.Opener opener =
        ParentProcessChannel.newInstance(settings.openerClassName(), InboxKills.Opener.class);
    Handler inbox = opener.open(settings.databaseAddress(), GROUP, this::applyEffect);
    return bowline
        .consumer(settings.topic(), GROUP)
        .retry(Retry.forever().backoff(Duration.ofMillis(5), Duration.ofMillis(200)))
        .start(message -> {
          inbox.handle(message);
          reportProgress(message);
        });
  }

  /**
   * Reports the number of distinct handled messages to the parent. It is synchronized so that the
   * last line printed has the highest count.
   */
  private synchronized void reportProgress(Received message) {
    if (handledIds.add(message.id())) {
      parent.reportProgress(handledIds.size());
    }
  }

  private void sendEachMessageTwice(Bowline bowline) {
    ReliableProducer producer = bowline.producer("trade").open();
    for (int i = settings.firstMessageNumber(); i < settings.endNumberExclusive(); i++) {
      Message message = Message.to(settings.topic()).key("k" + i % KEYS).id("m" + i).text("m" + i);
      // The copy has another key, so that it may be handled at the same time as the original.
      Message copy = Message.to(settings.topic()).key("copy" + i % KEYS).id("m" + i).text("m" + i);
      var _ = producer.sendAll(List.of(message, copy));
    }
  }

  /** Inserts one row for the message, and updates one that all messages share. */
  private void applyEffect(Received message, Connection connection) throws SQLException {
    executeUpdate(
        connection, "insert into " + settings.effectTable() + " values (?, 1)", message.id());
    executeUpdate(
        connection, "update " + settings.effectTable() + " set n = n + 1 where id = ?", "balance");
  }

  private static void executeUpdate(Connection connection, String sql, String id)
      throws SQLException {
    try (PreparedStatement change = connection.prepareStatement(sql)) {
      change.setString(1, id);
      change.executeUpdate();
    }
  }
}
