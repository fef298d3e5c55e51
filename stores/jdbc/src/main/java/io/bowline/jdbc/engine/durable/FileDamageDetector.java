// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.CauseChain;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sql.Dialect;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognises that the file of a durable producer is damaged. */
public final class FileDamageDetector {
  private static final Logger log = LoggerFactory.getLogger(DurableProducer.class);

  /** H2's error codes for a corrupt file, and for an exception that it did not expect. */
  private static final int CORRUPT_FILE_CODE = 90_030;

  private static final int UNEXPECTED_ERROR_CODE = 50_000;

  private static final String COUNT_TABLES =
      "select count(*) from information_schema.tables where table_schema <> 'INFORMATION_SCHEMA'";

  /** The length of the footer text with which each commit ends in the file. */
  private static final int FOOTER_BYTES = 128;

  private static final Pattern COMMIT_FOOTER =
      Pattern.compile("chunk:\\p{XDigit}+,.*version:(\\p{XDigit}{1,15}),fletcher:");

  private FileDamageDetector() {}

  /**
   * The commits of a file, as H2 counts them.
   *
   * @param lastWrittenCommit the last one, according to the file's header, or to its end if it was
   *     not closed
   * @param lastReadableCommit the last one that H2 can find
   * @param closedCleanly whether the file was closed in order
   * @param tableCount how many tables have data in the last commit that H2 can find
   */
  private record FileCommitState(
      long lastWrittenCommit, long lastReadableCommit, boolean closedCleanly, long tableCount) {}

  /** Opens the file without changing it. */
  interface ReadOnlyConnector {
    Connection connect() throws SQLException;
  }

  /**
   * Checks a file before H2 opens it for writing. H2 would return to the last commit that is intact
   * without reporting it, and overwrite the evidence.
   *
   * @throws SQLException if commits or tables of a file that was closed are missing
   */
  static void checkBeforeOpening(Path file, ReadOnlyConnector readOnlyConnector)
      throws SQLException {
    if (!Files.isRegularFile(file)) {
      return;
    }
    if (file.toFile().length() == 0) { // a crash during its creation leaves the file empty
      log.warn("The file {} is empty. If it had messages, it was damaged, and they are lost", file);
      return;
    }
    FileCommitState commits = commits(file).orElse(null);
    if (commits == null) {
      return;
    }
    if (commits.lastReadableCommit < commits.lastWrittenCommit) {
      throwOrLogMissingCommits(file, commits);
    } else if (commits.closedCleanly) { // after a kill, a table may be half created
      requireAllTablesReadable(commits.tableCount, readOnlyConnector);
    }
  }

  /**
   * Checks that H2 can read all tables of the file. H2 2.6 leaves out a table that it cannot read,
   * which would then be created again, empty.
   */
  private static void requireAllTablesReadable(
      long storedTableCount, ReadOnlyConnector readOnlyConnector) throws SQLException {
    long readable;
    try (Connection connection = readOnlyConnector.connect();
        Statement statement = connection.createStatement()) {
      try (ResultSet count = statement.executeQuery(COUNT_TABLES)) {
        readable = count.next() ? count.getLong(1) : 0;
      }
      // With a DB_CLOSE_DELAY in the file, the next connection would join this read-only database.
      statement.execute("shutdown");
    }
    if (readable < storedTableCount) {
      throw new SQLException(
          "%d of its %d tables are unreadable"
              .formatted(storedTableCount - readable, storedTableCount),
          null,
          CORRUPT_FILE_CODE);
    }
  }

  private static void throwOrLogMissingCommits(Path file, FileCommitState commits)
      throws SQLException {
    String missing =
        "it had %d commits, of which the last %d are missing or unreadable"
            .formatted(
                commits.lastWrittenCommit, commits.lastWrittenCommit - commits.lastReadableCommit);
    if (commits.closedCleanly) {
      throw new SQLException(missing, null, CORRUPT_FILE_CODE);
    }
    log.error(
        "The file {} is incomplete: {}. A power failure does that to writes that had not reached"
            + " the disk. Otherwise the file was damaged, and messages may be lost",
        file,
        missing);
  }

  /**
   * Reads the file's commits without changing it, by reflection, since H2 is optional. Empty if H2
   * cannot: opening it then reports why.
   */
  private static Optional<FileCommitState> commits(Path file) {
    try {
      // MVStore would initialize a subclass of FilePath first. A thread that connects to H2 takes
      // the opposite order, and the two would deadlock.
      Class.forName("org.h2.store.fs.FilePath");
      Class<?> builder = Class.forName("org.h2.mvstore.MVStore$Builder");
      Object settings = builder.getConstructor().newInstance();
      builder.getMethod("fileName", String.class).invoke(settings, "async:" + file);
      builder.getMethod("readOnly").invoke(settings);
      Object store = builder.getMethod("open").invoke(settings);
      try {
        Map<?, ?> header = (Map<?, ?>) invokeGetter(store, "getStoreHeader");
        long written = header.get("version") instanceof String hex ? Long.parseLong(hex, 16) : 0;
        boolean closed = header.containsKey("clean");
        if (!closed) {
          written = Math.max(written, readCommitNumberInFooter(file));
        }
        long whole = (Long) invokeGetter(store, "getCurrentVersion");
        Set<?> maps = (Set<?>) invokeGetter(store, "getMapNames");
        // Table number 0 is H2's own catalog, and is not counted.
        long tables =
            maps.stream().filter(name -> name.toString().matches("table\\.[1-9]\\d*")).count();
        return Optional.of(new FileCommitState(written, whole, closed, tables));
      } finally {
        store.getClass().getMethod("closeImmediately").invoke(store);
      }
    } catch (ReflectiveOperationException | IOException failure) {
      log.warn(
          "The file {} could not be checked for damage, so missing messages may go unnoticed if H2"
              + " opens it. Check the file and the version of H2",
          file,
          failure);
      return Optional.empty();
    }
  }

  /**
   * Reads the number of the commit at the end of the file, or zero if there is none. H2 appends
   * many commits before it updates the header.
   */
  private static long readCommitNumberInFooter(Path file) throws IOException {
    byte[] end = new byte[FOOTER_BYTES];
    try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
      content.seek(Math.max(0, content.length() - end.length));
      content.readFully(end);
    }
    Matcher footer = COMMIT_FOOTER.matcher(new String(end, StandardCharsets.ISO_8859_1));
    return footer.lookingAt() ? Long.parseLong(footer.group(1), 16) : 0;
  }

  private static Object invokeGetter(Object store, String method)
      throws ReflectiveOperationException {
    return store.getClass().getMethod(method).invoke(store);
  }

  /**
   * Whether opening a file failed because of its content, and not because of the disk. Errors of
   * syntax or data count too: H2 runs the definitions of the tables that it reads from the file.
   */
  static boolean isCausedByDamage(Throwable failure) {
    boolean unreadable = false;
    for (Throwable cause : CauseChain.of(failure)) {
      if (cause instanceof SQLException sql) {
        if (sql.getErrorCode() == CORRUPT_FILE_CODE) {
          return true;
        }
        unreadable |=
            sql.getErrorCode() == UNEXPECTED_ERROR_CODE
                || Dialect.sqlStateOf(sql).matches("(22|42).*");
      } else if (cause instanceof IOException || cause instanceof OutOfMemoryError) {
        return cause instanceof EOFException;
      }
    }
    return unreadable;
  }

  /**
   * Returns a failure to open the file as an error about damage if damage caused it, and otherwise
   * unchanged.
   */
  public static RuntimeException translateOpenFailure(Path path, RuntimeException failure) {
    return isCausedByDamage(failure) ? damagedFileError(path, failure) : failure;
  }

  /**
   * Creates the error for a damaged file, whose path is given without the ending {@code .mv.db}.
   */
  static JdbcStoreException damagedFileError(Path path, Exception failure) {
    return new JdbcStoreException(
        ("The file %s.mv.db is damaged, so messages may be lost: %s. Restore it from a copy, or"
             + " move it away to begin with an empty one. H2's tool org.h2.tools.Recover extracts"
             + " what is still readable")
            .formatted(path, failure.getMessage()),
        failure,
        false);
  }
}
