// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.lock.FencedOff;
import io.bowline.lock.HeldLock;
import io.bowline.lock.LeasedLocks;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * Processes the beans of one user under a lock, in its own process: it takes the lock, reads, waits
 * for a line of input, and writes. Its arguments are a database and a name for the output. It
 * prints {@code HOLDS <token>}, then {@code WROTE <token>} or {@code REFUSED <why>}.
 */
public final class LockHolder {
  static final String LOCK_HELD_OUTPUT_PREFIX = "HOLDS ";
  static final String WROTE_OUTPUT_PREFIX = "WROTE ";
  static final String REFUSED_OUTPUT_PREFIX = "REFUSED ";

  /** The time after which the lock of a paused holder is free; short, to keep the example short. */
  static final Duration LEASE = Duration.ofSeconds(2);

  private static final String USER = "user-7";
  private static final String REALM = "beans";
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(60);
  private static final String RECORD_WRITER_SQL =
      "update settled set settler = ?, times = ? where who = '" + USER + "'";

  private LockHolder() {}

  /** Runs one holder. */
  public static void main(String[] args) throws Exception {
    PrintStream out = System.out;
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try (HikariDataSource database = BeanDatabase.newPool(args[0], 2);
        LeasedLocks locks = LeasedLocks.in(JdbcLockLeases.in(database, REALM), LEASE);
        HeldLock lock = locks.take(USER, LOCK_TIMEOUT).orElseThrow()) {
      int times = readBehindFence(database, lock);
      out.println(LOCK_HELD_OUTPUT_PREFIX + lock.token());
      awaitPermissionToWrite(in);
      out.println(writeBehindFence(database, lock, args[1], times + 1));
    }
  }

  /**
   * Waits for a line of input before the write. The wait stands for a pause of any length, as by
   * the garbage collector or by swapping.
   */
  private static void awaitPermissionToWrite(BufferedReader in) throws IOException {
    if (in.readLine() == null) {
      throw new IOException("The parent process ended before it allowed the write");
    }
  }

  /** Passes the fence first, so that no earlier holder can change what is read. */
  private static int readBehindFence(HikariDataSource database, HeldLock lock) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement select = connection.createStatement()) {
      connection.setAutoCommit(false);
      JdbcFence.of(REALM).pass(connection, lock);
      try (ResultSet row = select.executeQuery("select times from settled")) {
        int times = row.next() ? row.getInt(1) : 0;
        connection.commit();
        return times;
      }
    }
  }

  private static String writeBehindFence(
      HikariDataSource database, HeldLock lock, String writerName, int times) throws SQLException {
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      try {
        JdbcFence.of(REALM).pass(connection, lock);
      } catch (FencedOff later) {
        connection.rollback();
        return REFUSED_OUTPUT_PREFIX + later.getMessage();
      }
      try (PreparedStatement settle = connection.prepareStatement(RECORD_WRITER_SQL)) {
        settle.setString(1, writerName);
        settle.setInt(2, times);
        settle.executeUpdate();
      }
      connection.commit();
      return WROTE_OUTPUT_PREFIX + lock.token();
    }
  }
}
