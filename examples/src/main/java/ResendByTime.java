// SPDX-License-Identifier: Apache-2.0
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxLedger;
import java.time.Instant;
import java.util.List;

/**
 * Puts the kept messages of a topic back into their outbox, from where a relay sends them again.
 * The database's password is read from {@code BOWLINE_STORE_PASSWORD}.
 */
public final class ResendByTime {
  private ResendByTime() {}

  /** Takes the JDBC address, the outbox, the topic, and the time of the first message. */
  public static void main(String[] arguments) {
    if (arguments.length != 4) {
      System.err.println("Arguments: STORE OUTBOX TOPIC SINCE, such as 2026-03-01T12:00:00Z");
      System.exit(2);
    }
    Instant since = Instant.parse(arguments[3]);
    try (HikariDataSource database = new HikariDataSource()) {
      database.setJdbcUrl(arguments[0]);
      database.setPassword(System.getenv("BOWLINE_STORE_PASSWORD"));
      database.setMaximumPoolSize(1);
      OutboxLedger sent = JdbcOutbox.in(database, arguments[1]).sent();
      // The database's clock decides when a message was sent, and may be ahead of this one.
      Instant end = Instant.now().plusSeconds(3_600);
      List<String> ids = sent.ids(arguments[2], since, end, Integer.MAX_VALUE);
      if (ids.isEmpty()) {
        System.err.println(
            "Nothing is kept since that time. Check the outbox's and topic's names.");
        System.exit(1);
      }
      int resent = 0;
      for (int first = 0; first < ids.size(); first += OutboxLedger.MOST_AT_ONCE) {
        int last = Math.min(ids.size(), first + OutboxLedger.MOST_AT_ONCE);
        resent += sent.resend(ids.subList(first, last)).resent().size();
      }
      System.out.println("Messages that are sent again: " + resent);
    }
  }
}
