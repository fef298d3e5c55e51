// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/**
 * Schedules a payment reminder for each of three trades. One is paid, which cancels its reminder,
 * and one gets more time, so only the third is reminded. Arguments: {@code [kafka://host:port
 * [jdbc:…]]}; without an address a broker is started, and without a database an H2. The exit status
 * is 0 only if exactly that reminder arrived, and not before its time.
 */
public final class PaymentReminders {
  private static final Duration TIME_TO_PAY = Duration.ofSeconds(2);

  private final PrintStream out = System.out;
  private final String topic = "reminders-" + Long.toString(System.nanoTime(), 36);
  private final String address;
  private final DataSource database;
  private final JdbcOutbox outbox;

  /** When the reminder of each trade arrived. */
  private final Map<String, Instant> arrivalsByTrade = new ConcurrentHashMap<>();

  PaymentReminders(String address, DataSource database) {
    this.address = address;
    this.database = database;
    this.outbox = JdbcOutbox.in(database, topic).scheduling();
  }

  /** Runs the example. */
  public static void main(String[] args) throws Exception {
    String address = args.length > 0 ? args[0] : Servers.kafka().address();
    boolean right;
    try (BeanDatabase place = BeanDatabase.openOrStart(args.length > 1 ? args[1] : null);
        HikariDataSource database = BeanDatabase.newPool(place.url(), 8)) {
      right = new PaymentReminders(address, database).run();
    }
    System.exit(right ? 0 : 1);
  }

  /**
   * Runs the example, and returns whether only the reminder of the unpaid trade arrived, and not
   * early.
   */
  boolean run() throws Exception {
    JdbcSchema.of(database).create();
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
      try (ReliableConsumer mail =
              bowline
                  .consumer(topic, topic)
                  .start(message -> arrivalsByTrade.putIfAbsent(message.text(), Instant.now()));
          OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("trade-service")).start()) {
        Instant due = Instant.now().plus(TIME_TO_PAY);
        scheduleReminders(due);
        // The reminders have one key and this is the last, so the others would arrive before it.
        Patience.until(
            "a reminder arrives",
            () -> arrivalsByTrade.containsKey("unpaid"),
            () -> List.of(mail.health(), relay.health()));
        Duration late = Duration.between(due, arrivalsByTrade.getOrDefault("unpaid", due));
        boolean right = arrivalsByTrade.keySet().equals(Set.of("unpaid")) && !late.isNegative();
        out.printf(
            "RESULT reminded=%s late=%d ms still scheduled=%d right=%b%n",
            arrivalsByTrade.keySet(), late.toMillis(), outbox.countScheduled(9), right);
        return right;
      }
    }
  }

  /**
   * Schedules three reminders, cancels one and postpones another. A real service makes each of
   * these calls in the transaction that changes its trade.
   */
  private void scheduleReminders(Instant due) throws Exception {
    outbox.inTransaction(connection -> {
      for (String trade : List.of("paid", "extended", "unpaid")) {
        Message reminder =
            Message.to(topic).key("user-7").id("trades/reminder-" + trade).text(trade);
        outbox.schedule(connection, reminder, due);
      }
      outbox.cancel(connection, "trades/reminder-paid");
      return outbox.reschedule(
          connection, "trades/reminder-extended", due.plus(Duration.ofDays(7)));
    });
  }
}
