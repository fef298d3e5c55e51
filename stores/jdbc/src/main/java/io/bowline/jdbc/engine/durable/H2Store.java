// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The operations of H2's storage engine, {@code MVStore}, that SQL does not offer. They are called
 * by reflection, and only by the thread that has the file's connection.
 */
final class H2Store {
  /**
   * For how many commits H2 leaves an obsolete one in the file, counted from the last that is on
   * disk. After a crash, H2 follows a chain of up to 22 commits from the file's header to the last
   * one. By default it overwrites a link of that chain before it updates the header. The rest is a
   * margin for the commits of one connection.
   */
  private static final int COMMITS_KEPT_FOR_RECOVERY = 32;

  /**
   * After how many unforced commits the file is forced. H2 must keep a version for each of them,
   * and visits all kept versions at each commit.
   */
  private static final int MAX_UNFORCED_COMMITS = 256;

  private static final int MAX_COMMIT_TIMES = 64;

  /** How long H2 assumes that a write needs to reach the disk, and keeps a commit at least. */
  private static final int DEFAULT_RETENTION_MILLIS = 45_000;

  private static final int FORCED_RETENTION_MILLIS = 5_000;

  private final Object store;
  private final Method compact;
  private final Method setVersionsToKeep;
  private final Method getStoreVersion;
  private final Method setStoreVersion;
  private final Method getCurrentVersion;
  private final Method getRetentionTime;
  private final Method setRetentionTime;
  private final Deque<CommitTime> unforcedCommits = new ArrayDeque<>();
  private final long commitAtOpening;
  private long lastCommitOnDisk;

  private record CommitTime(long commit, long writtenByNanos) {}

  /**
   * Finds the store of a connection.
   *
   * @throws ReflectiveOperationException if this version of H2 lacks one of the methods
   */
  H2Store(Connection connection) throws ReflectiveOperationException, SQLException {
    Object found = connection.unwrap(Connection.class);
    for (String getter : List.of("getSession", "getDatabase", "getStore", "getMvStore")) {
      found = found.getClass().getMethod(getter).invoke(found);
    }
    this.store = found;
    this.compact = found.getClass().getMethod("compact", int.class, int.class);
    this.setVersionsToKeep = found.getClass().getMethod("setVersionsToKeep", int.class);
    this.getStoreVersion = found.getClass().getMethod("getStoreVersion");
    this.setStoreVersion = found.getClass().getMethod("setStoreVersion", int.class);
    this.getCurrentVersion = found.getClass().getMethod("getCurrentVersion");
    this.getRetentionTime = found.getClass().getMethod("getRetentionTime");
    this.setRetentionTime = found.getClass().getMethod("setRetentionTime", int.class);
    this.commitAtOpening = (Long) invoke(getCurrentVersion);
  }

  boolean isForceDue() throws SQLException {
    return (Long) invoke(getCurrentVersion) - lastCommitOnDisk >= MAX_UNFORCED_COMMITS;
  }

  void recordForce() throws SQLException {
    lastCommitOnDisk = (Long) invoke(getCurrentVersion);
    unforcedCommits.clear();
  }

  /**
   * Keeps H2 from overwriting what the last commit on disk needs, while writes are not forced. H2's
   * retention counts from when data was written, not from when it became obsolete. So H2 would
   * overwrite old messages whose new copies only the operating system has.
   */
  void protectCommitsOnDisk() throws SQLException {
    long current = (Long) invoke(getCurrentVersion);
    long retention = TimeUnit.MILLISECONDS.toNanos((Integer) invoke(getRetentionTime));
    long now = System.nanoTime();
    if (unforcedCommits.isEmpty()
        || now - unforcedCommits.getLast().writtenByNanos > retention / MAX_COMMIT_TIMES) {
      unforcedCommits.add(new CommitTime(current, now));
    }
    while (!unforcedCommits.isEmpty()
        && now - unforcedCommits.getFirst().writtenByNanos >= retention) {
      lastCommitOnDisk = unforcedCommits.remove().commit;
    }
    invoke(setVersionsToKeep, COMMITS_KEPT_FOR_RECOVERY + (int) (current - lastCommitOnDisk));
  }

  /**
   * Lets H2 reuse space sooner, unless a user has set the time. SQL would store the setting in the
   * file, where it would also apply to a program that does not force its writes.
   */
  void shortenRetention() throws SQLException {
    if (invoke(getRetentionTime).equals(DEFAULT_RETENTION_MILLIS)) {
      invoke(setRetentionTime, FORCED_RETENTION_MILLIS);
    }
  }

  /** Keeps H2 from overwriting the commits that it needs after a crash. */
  void protectRecentCommits() throws SQLException {
    invoke(setVersionsToKeep, COMMITS_KEPT_FOR_RECOVERY);
  }

  /**
   * Lets the commit with which H2 closes the file free all obsolete ones that recovery does not
   * need. Otherwise the file of a program that always ends early would grow with each run.
   */
  void endRetention() throws SQLException {
    invoke(setRetentionTime, 0);
  }

  /**
   * How many more commits H2 needs to free all that were obsolete when the file was opened. Until
   * then, one that it keeps for recovery can hold up all the others.
   */
  long countCommitsUntilEarlierRunsAreFreed() throws SQLException {
    return commitAtOpening + COMMITS_KEPT_FOR_RECOVERY + 1 - (Long) invoke(getCurrentVersion);
  }

  /**
   * Adds the live pages of old commits to the next one, beginning with the emptiest and oldest.
   *
   * @return whether there were any
   */
  boolean copyLivePages(int maxBytes) throws SQLException {
    return (Boolean) invoke(compact, 100, maxBytes);
  }

  /** Makes the next checkpoint write a commit, even if no data has changed. */
  void markChanged() throws SQLException {
    invoke(setStoreVersion, invoke(getStoreVersion));
  }

  private Object invoke(Method method, Object... arguments) throws SQLException {
    try {
      return method.invoke(store, arguments);
    } catch (InvocationTargetException | IllegalAccessException failure) {
      throw new SQLException("H2's MVStore." + method.getName() + " failed", failure);
    }
  }
}
