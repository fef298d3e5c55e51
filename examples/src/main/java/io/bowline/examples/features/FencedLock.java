// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.OwnJvm;
import io.bowline.jdbc.JdbcSchema;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * Pauses the holder of a lock beyond its lease (SIGSTOP), lets a second process take the lock and
 * read, and resumes the first (SIGCONT): its late write is refused, since the second has passed the
 * fence with a higher token before its read. Argument: {@code [jdbc:postgresql://…]}; without it,
 * an H2 is started. The exit status is 0 only if the first write was refused and the second one is
 * stored.
 */
public final class FencedLock {
  private final PrintStream out = System.out;
  private final BeanDatabase lockDatabase;

  private FencedLock(BeanDatabase lockDatabase) {
    this.lockDatabase = lockDatabase;
  }

  /** Runs the example. */
  public static void main(String[] args) throws Exception {
    System.exit(run(args.length > 0 ? args[0] : null) ? 0 : 1);
  }

  /** Runs the example, and returns whether the paused process was refused and wrote nothing. */
  static boolean run(@Nullable String url) throws Exception {
    try (BeanDatabase home = BeanDatabase.openOrStart(url)) {
      return new FencedLock(home).runScenario();
    }
  }

  private boolean runScenario() throws Exception {
    out.printf("Locks and their fence are in %s%n", lockDatabase.describe());
    try (HikariDataSource database = BeanDatabase.newPool(lockDatabase.url(), 2);
        Connection open = database.getConnection()) {
      JdbcSchema.of(database).create();
      recreateTable(open);
      boolean refused = runHoldersAndCheckRefusal(open);
      String settler = readLastWriter(open);
      out.printf("RESULT refused=%b settled by %s%n", refused, settler);
      return refused && settler.equals("second 1");
    }
  }

  private static void recreateTable(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("drop table if exists settled");
      statement.execute(
          "create table settled (who varchar(64) primary key, settler varchar(64), times integer)");
      statement.execute("insert into settled values ('user-7', 'none', 0)");
    }
  }

  private static String readLastWriter(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select settler, times from settled")) {
      return row.next() ? row.getString(1) + " " + row.getInt(2) : "none";
    }
  }

  private boolean runHoldersAndCheckRefusal(Connection connection) throws Exception {
    try (LockHolderProcess first = new LockHolderProcess("first")) {
      long token = first.readFencingToken(LockHolder.LOCK_HELD_OUTPUT_PREFIX);
      out.printf("first holds the lock with token %d, and is stopped%n", token);
      first.sendSignal("STOP");
      while (isHolderPausedInRenewal(connection)) {
        first.sendSignal("CONT");
        first.sendSignal("STOP");
      }
      try (LockHolderProcess second = new LockHolderProcess("second")) {
        long later = second.readFencingToken(LockHolder.LOCK_HELD_OUTPUT_PREFIX);
        out.printf("second holds the lock with token %d, since the lease ran out%n", later);
        first.sendSignal("CONT");
        first.allowWrite();
        String said = first.readStatusLine();
        out.println("first goes on, believes to hold the lock, and writes: " + said);
        second.allowWrite();
        out.printf(
            "second wrote with token %d%n",
            second.readFencingToken(LockHolder.WROTE_OUTPUT_PREFIX));
        return said.startsWith(LockHolder.REFUSED_OUTPUT_PREFIX);
      }
    }
  }

  /**
   * Whether the holder was paused while it renewed its lease: then H2 keeps the row locked until
   * the process is resumed. PostgreSQL ends such a transaction after 5 s.
   */
  private static boolean isHolderPausedInRenewal(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet free =
            statement.executeQuery(
                "select token from bowline_lock where name = 'beans: user-7'"
                    + " for update skip locked")) {
      return !free.next();
    }
  }

  /** A process that holds the lock until it is closed. */
  private final class LockHolderProcess implements AutoCloseable {
    private final Process process;
    private final BufferedReader output;

    LockHolderProcess(String name) throws IOException {
      process = OwnJvm.start(LockHolder.class, lockDatabase.url(), name);
      output = process.inputReader(UTF_8);
    }

    /** The next line of the example's output; log lines are skipped. */
    String readStatusLine() throws IOException {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        if (line.matches("(HOLDS|WROTE|REFUSED) .*")) {
          return line;
        }
      }
      throw new IOException("The holder ended before its demo did");
    }

    long readFencingToken(String expectedPrefix) throws IOException {
      String line = readStatusLine();
      if (!line.startsWith(expectedPrefix)) {
        throw new IOException("Instead of " + expectedPrefix + "the holder said " + line);
      }
      return Long.parseLong(line.substring(expectedPrefix.length()));
    }

    void allowWrite() throws IOException {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    }

    void sendSignal(String name) throws IOException, InterruptedException {
      String[] send = {"/bin/sh", "-c", "kill -" + name + " \"$1\"", "signal", "" + process.pid()};
      if (new ProcessBuilder(send).start().waitFor() != 0) {
        throw new IOException("SIG" + name + " did not reach the holder");
      }
    }

    @Override
    public void close() {
      process.toHandle().destroyForcibly();
      process.onExit().join();
    }
  }
}
