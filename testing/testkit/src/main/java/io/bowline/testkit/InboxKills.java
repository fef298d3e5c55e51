// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.testkit.InboxConformance.Effect;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.child.InboxProcess;
import io.bowline.testkit.engine.child.InboxProcessSettings;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that each message takes effect exactly once although the consumer's process is killed at
 * random moments and every message is delivered several times. 5 kills, and 50 with {@code
 * -Dbowline.long=true}.
 *
 * <pre>{@code
 * final class MyInboxKillsIT extends InboxKills {
 *   public static final class Opening implements Opener { … }
 *   …
 * }
 * }</pre>
 */
@ExtendWith(Seed.class)
public abstract class InboxKills {
  private static final int KILLS = Boolean.getBoolean("bowline.long") ? 50 : 5;
  private static final int NEW_MESSAGES_PER_PROCESS = 60;

  /**
   * How many earlier messages each restarted consumer process receives again. The last process
   * receives all of them.
   */
  private static final int REDELIVERIES_PER_PROCESS = 180;

  private static final long SEED = Seed.value();

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final String topic = "topic-" + UUID.randomUUID();
  private final String effectTable = "kills_" + UUID.randomUUID().toString().replace('-', '_');

  /**
   * Opens an inbox in the consumer's process. The class is public and has a constructor without
   * parameters.
   */
  public interface Opener {

    /** Creates a handler with an inbox in the database at this address. */
    Handler open(String address, String group, Effect effect);
  }

  /** Lets a subclass run these tests against its inbox. */
  protected InboxKills() {}

  /** The class that opens the inbox in each process. */
  protected abstract Class<? extends Opener> opener();

  /** The database's address. */
  protected abstract String address();

  /** The database at {@link #address}. */
  protected abstract DataSource database();

  @Test
  final void eachMessageTakesEffectOnceWhateverTheMomentsOfTheKills() throws Exception {
    executeSql("create table " + effectTable + " (id varchar(100) not null, n integer not null)");
    executeSql("insert into " + effectTable + " values ('balance', 0)");
    int messages = 0;
    long handled = 0;
    for (int kill = 0; kill < KILLS; kill++) {
      int first = Math.max(0, messages - REDELIVERIES_PER_PROCESS);
      int some = messages - first + random.nextInt(NEW_MESSAGES_PER_PROCESS);
      messages += NEW_MESSAGES_PER_PROCESS;
      ChildJvm consumer = startConsumerProcess(first, messages);
      Patience.until(
          some + " are done",
          () -> consumer.reportedProgress() >= some || consumer.awaitExit(0),
          consumer::recentOutput);
      LockSupport.parkNanos(random.nextLong(5_000_000));
      consumer.kill();
      handled += consumer.reportedProgress();
    }
    ChildJvm last = startConsumerProcess(0, messages);
    int all = messages;
    Patience.until(
        "all " + all + " are done", () -> last.reportedProgress() >= all, last::recentOutput);
    last.stopGracefully(Patience.limit());
    System.out.printf(
        "[bowline] %s: %d kills, %d messages, handled %d times, %s%n",
        getClass().getSimpleName(), KILLS, messages, handled + messages, describeSeed());
    assertEquals(
        messages, queryInt("select count(*) from " + effectTable + " where n = 1"), describeSeed());
    assertEquals(
        messages,
        queryInt("select count(distinct id) from " + effectTable + " where n = 1"),
        describeSeed());
    assertEquals(
        messages,
        queryInt("select n from " + effectTable + " where id = 'balance'"),
        describeSeed());
  }

  private ChildJvm startConsumerProcess(int firstNumber, int endNumberExclusive) {
    return ChildJvm.start(
        InboxProcess.class,
        new InboxProcessSettings(
            opener().getName(), address(), topic, effectTable, firstNumber, endNumberExclusive));
  }

  private static String describeSeed() {
    return "seed " + SEED;
  }

  private void executeSql(String sql) throws SQLException {
    try (Connection connection = database().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private int queryInt(String sql) throws SQLException {
    try (Connection connection = database().getConnection();
        PreparedStatement select = connection.prepareStatement(sql);
        ResultSet row = select.executeQuery()) {
      assertTrue(row.next());
      return row.getInt(1);
    }
  }
}
