// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.CauseChain;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.durable.FileSnapshot.Search;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognises that the file of a durable producer is damaged, or needs recovery after a crash. */
public final class FileDamageDetector {
  private static final Logger log = LoggerFactory.getLogger(DurableProducer.class);

  /** H2's error codes for a corrupt file, and for an exception that it did not expect. */
  private static final int CORRUPT_FILE_CODE = 90_030;

  private static final int UNEXPECTED_ERROR_CODE = 50_000;

  private static final String COUNT_TABLES =
      "select count(*) from information_schema.tables where table_schema <> 'INFORMATION_SCHEMA'";

  private static final String REMEDY =
      "Copy its readable messages with DurableProducerBuilder.salvageTo, and send that file under"
          + " the old source name. Then continue with an empty file and a new source name, since a"
          + " version guard dead-letters key numbers that it has seen. Do not continue with a"
          + " backup. See docs/operation/outbox.md";

  private final Path file;
  private final List<String> problems = new ArrayList<>();
  private Map<Long, byte[]> recoveryWrites = Map.of();
  private boolean discardsCommits;

  /** How many tables have data; 0 after a crash, when a table may be half created. */
  private long tablesOfClosedFile;

  private FileDamageDetector(Path file) {
    this.file = file;
  }

  /**
   * What a check found in a file that can be opened.
   *
   * @param problems the damage, as reasons for health
   * @param recoveryWrites the bytes to write before H2 opens the file, by position
   */
  record Findings(List<String> problems, Map<Long, byte[]> recoveryWrites) {
    static final Findings NONE = new Findings(List.of(), Map.of());
  }

  /** Opens the file without changing it. */
  interface ReadOnlyConnector {
    Connection connect() throws SQLException;
  }

  /**
   * Checks a file before H2 opens it for writing. H2 would return to the last commit that is intact
   * without reporting it, and overwrite the evidence.
   *
   * @throws SQLException if H2 cannot scan the waiting rows, or if commits or tables of a file that
   *     was closed are missing
   */
  static Findings checkBeforeOpening(Path file, ReadOnlyConnector readOnlyConnector)
      throws SQLException {
    if (!Files.isRegularFile(file)) {
      return Findings.NONE;
    }
    if (file.toFile().length() == 0) { // a crash during its creation leaves the file empty
      log.warn(
          "The file {} is empty. If it was in use, it was damaged, and its messages and key numbers"
              + " are lost: continue with a new source name",
          file);
      return Findings.NONE;
    }
    FileDamageDetector detector = inspect(file);
    if (detector.tablesOfClosedFile > 0) {
      requireAllTablesReadable(detector.tablesOfClosedFile, readOnlyConnector);
    }
    detector.problems.forEach(problem -> log.error("{}", problem));
    if (detector.discardsCommits) {
      FileRecovery.keepCopy(file);
    }
    return new Findings(List.copyOf(detector.problems), detector.recoveryWrites);
  }

  private static FileDamageDetector inspect(Path file) throws SQLException {
    FileDamageDetector detector = new FileDamageDetector(file);
    try {
      H2FileDataSource.initializeFileSystems();
      detector.checkLastCommit();
    } catch (ClassNotFoundException | RuntimeException | LinkageError | OutOfMemoryError failure) {
      // If the file is at fault, opening it reports why.
      log.warn(
          "The file {} could not be checked for damage, so missing messages may go unnoticed if H2"
              + " opens it. Check the file and the version of H2",
          file,
          failure);
    }
    return detector;
  }

  private void checkLastCommit() throws SQLException {
    long commitFromHeader;
    try (FileSnapshot snapshot = openCommitFromHeader()) {
      if (snapshot.wasClosedCleanly() && snapshot.commit() >= snapshot.commitInHeader()) {
        checkWaitingRows(snapshot);
        // Table number 0 is H2's own catalog, and is not counted.
        tablesOfClosedFile =
            snapshot.store().getMapNames().stream()
                .filter(name -> name.matches("table\\.[1-9]\\d*"))
                .count();
        return;
      }
      commitFromHeader = snapshot.commit();
    }
    try (FileSnapshot snapshot = openNewestCommit(commitFromHeader)) {
      Map<Long, Long> later = snapshot.findLaterCommits();
      discardsCommits = !later.isEmpty();
      long written = later.values().stream().reduce(snapshot.commitInHeader(), Math::max);
      if (snapshot.commit() < written) {
        refuseOrReportMissingCommits(snapshot, written);
      }
      if (snapshot.commit() < written || snapshot.commit() > commitFromHeader) {
        recoveryWrites = snapshot.recoveryWrites(later.keySet());
      }
      checkWaitingRows(snapshot);
    }
  }

  /** H2 would refuse a corrupt commit too, but can then keep the lock that salvaging needs. */
  private FileSnapshot openCommitFromHeader() throws SQLException {
    try {
      return new FileSnapshot(file, Search.FROM_HEADER);
    } catch (RuntimeException failure) {
      if (FileSnapshot.reportsCorruption(failure) && !isCausedByMachine(failure)) {
        throw new SQLException("its last commit is unreadable", null, CORRUPT_FILE_CODE, failure);
      }
      throw failure;
    }
  }

  /** The search passes over a commit in which a message looks like the start of another commit. */
  private FileSnapshot openNewestCommit(long commitFromHeader) {
    FileSnapshot found = new FileSnapshot(file, Search.NEWEST_COMPLETE);
    if (found.commit() >= commitFromHeader) {
      return found;
    }
    found.close();
    return new FileSnapshot(file, Search.FROM_HEADER);
  }

  private void checkWaitingRows(FileSnapshot snapshot) throws SQLException {
    WaitingRowScanner scanner;
    try {
      scanner = new WaitingRowScanner(snapshot);
      scanner.scan(_ -> {});
    } catch (RuntimeException | AssertionError failure) {
      if (isCausedByMachine(failure)) {
        throw failure;
      }
      throw new SQLException(
          "its table of messages is unreadable", null, CORRUPT_FILE_CODE, failure);
    }
    if (scanner.unreadableRows() > 0) {
      throw new SQLException(
          "%d of its %d waiting rows are unreadable"
              .formatted(scanner.unreadableRows(), scanner.rows()),
          null,
          CORRUPT_FILE_CODE);
    }
    if (scanner.damagedMessages() > 0) {
      problems.add(
          describeDamage(
              file,
              "%d of its %d waiting messages are unreadable or changed. An unreadable one parks its key, and the other keys are sent"
                  .formatted(scanner.damagedMessages(), scanner.rows())));
    } else if (scanner.findDamageElsewhere()) {
      problems.add(
          describeDamage(
              file,
              "its waiting messages are readable, but an index or another table is not, so storing"
                  + " or sending may fail"));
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

  private void refuseOrReportMissingCommits(FileSnapshot snapshot, long written)
      throws SQLException {
    String missing =
        "it had %d commits, of which the last %d are missing or unreadable"
            .formatted(written, written - snapshot.commit());
    if (snapshot.wasClosedCleanly()) {
      throw new SQLException(missing, null, CORRUPT_FILE_CODE);
    }
    problems.add(
        ("The file %s is incomplete, so messages may be lost: %s. A power failure does that with"
             + " forced(false). Otherwise the file was damaged. Key numbers may repeat, so if a"
             + " version guard reads them, let the file run empty, and continue with a new source"
             + " name")
            .formatted(file, missing));
  }

  /** Whether reading failed because of the disk or the heap, which says nothing about the file. */
  static boolean isCausedByMachine(Throwable failure) {
    for (Throwable cause : CauseChain.of(failure)) {
      if (cause instanceof IOException || cause instanceof OutOfMemoryError) {
        return !(cause instanceof EOFException);
      }
    }
    return false;
  }

  private static String describeDamage(Path file, @Nullable String damage) {
    return "The file %s is damaged, so messages may be lost: %s. %s"
        .formatted(file, damage, REMEDY);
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
                || JdbcCalls.sqlStateOf(sql).matches("(22|42).*");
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
        describeDamage(Path.of(path + ".mv.db"), failure.getMessage()), failure, false);
  }
}
