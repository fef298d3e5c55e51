// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.AtRisk;
import io.bowline.engine.CauseChain;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.durable.FileDamageDetector.Findings;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.runner.ThreadBoundDataSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An H2 database in a file that only this process has open. One connection keeps it open. H2 is
 * loaded by the name of its driver, so that it is an optional dependency. Thread-safe.
 *
 * <p>H2 uses an asynchronous file channel here: any other channel is closed, for all threads, when
 * a writing thread is interrupted.
 *
 * <p>Each write is forced to disk, in order, by {@link OrderedFilePath}. {@link #stopForcing} ends
 * that until the file is being closed, when H2 reuses space without waiting.
 *
 * <p>Only one thread at a time has a connection: if H2 is killed while several transactions write,
 * it may keep half of one.
 */
public final class H2FileDataSource implements ThreadBoundDataSource, AtRisk, AutoCloseable {
  public static final String DRIVER_CLASS_NAME = "org.h2.Driver";

  private static final Logger log = LoggerFactory.getLogger(H2FileDataSource.class);

  private static final String RECOMMENDED_H2_ARTIFACT = "com.h2database:h2 2.4.240";

  /**
   * The H2 options that keep the file small. Each commit appends all pages that it has changed, so
   * pages are small and compressed. A message outside its row would cost further pages, also each
   * time that it is read. A connection keeps such copies until their timeout.
   */
  private static final String TUNING_OPTIONS =
      ";PAGE_SIZE=1024;COMPRESS=TRUE;MAX_LENGTH_INPLACE_LOB=4096;QUERY_CACHE_SIZE=64"
          + ";LOB_TIMEOUT=1000";

  /**
   * H2 would compact the file while it closes it, with several fsyncs for each commit that it
   * moves. {@link FileCompactor} shrinks the file after the next opening.
   */
  private static final String NO_COMPACTION_AT_CLOSE = ";MAX_COMPACT_TIME=0";

  /** H2's error code for a file that another process has open. */
  static final int FILE_IN_USE_CODE = 90_020;

  private static final String UNORDERED_FILE_SYSTEM = "async:";

  /** The files that this process has open: H2 would share them between two databases. */
  private static final Set<Path> OPEN_FILES = ConcurrentHashMap.newKeySet();

  private final Driver driver;
  private final Path path;
  private final String fileSystem;
  private final String url;
  private final Object stateLock = new Object();
  private final ReentrantLock exclusiveConnectionLock = new ReentrantLock(true);
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private Connection keepOpenConnection;
  private boolean closed;
  private boolean lacksStoreAccess;
  private volatile @Nullable H2Store store;
  private volatile List<String> damage = List.of();
  private volatile boolean forcesWrites;
  private volatile boolean hasLastForceFailed;
  private volatile boolean shortensRetention;
  private volatile Runnable resumeForcing = () -> {};

  /** The last connection, kept for its parsed statements; null while it is in use. */
  private @Nullable Connection idleConnection;

  /**
   * Opens the file, or creates it.
   *
   * @param path without the ending {@code .mv.db}, which H2 adds
   * @throws IllegalStateException if H2 is missing or has version 2.5, or this process has the file
   *     open
   * @throws IllegalArgumentException if the path has a semicolon
   * @throws JdbcStoreException if it cannot be opened
   */
  public H2FileDataSource(Path path, String driverName) {
    this.path = path.toAbsolutePath().normalize();
    this.driver = loadDriver(driverName);
    refuseVersionThatLosesCommits();
    if (this.path.toString().contains(";")) {
      throw new IllegalArgumentException(
          "H2 takes no path with a semicolon, but it was " + this.path);
    }
    this.fileSystem = registerFileSystem();
    this.forcesWrites = !fileSystem.equals(UNORDERED_FILE_SYSTEM);
    this.url = "jdbc:h2:" + fileSystem + this.path;
    if (!OPEN_FILES.add(this.path)) {
      throw new IllegalStateException(
          "The file " + this.path + ".mv.db is open in this process already: share that producer");
    }
    try {
      this.keepOpenConnection = openOrExplainFailure(this::checkForDamageAndOpen);
    } catch (RuntimeException failure) {
      OPEN_FILES.remove(this.path);
      throw failure;
    }
  }

  private static Driver loadDriver(String name) {
    try {
      Class<? extends Driver> found = Class.forName(name).asSubclass(Driver.class);
      return found.getDeclaredConstructor().newInstance();
    } catch (ReflectiveOperationException absent) {
      throw new IllegalStateException(
          "A durable producer keeps its messages in a file of H2, whose driver "
              + name
              + " is not on the class path: add "
              + RECOMMENDED_H2_ARTIFACT,
          absent);
    }
  }

  /**
   * Refuses H2 2.5: once that version reuses space in its file, it may not find its last commit
   * after a kill.
   */
  private void refuseVersionThatLosesCommits() {
    if (driver.getMajorVersion() == 2 && driver.getMinorVersion() == 5) {
      throw new IllegalStateException(
          "The file "
              + path
              + ".mv.db was not opened, because H2 2.5 can lose the last messages of a durable"
              + " producer if its process is killed. Use "
              + RECOMMENDED_H2_ARTIFACT
              + ", which reads the files of 2.5. If Spring Boot sets the version, change its"
              + " property h2.version");
    }
  }

  /** Returns the prefix for the file's path. */
  private String registerFileSystem() {
    try {
      // H2 may be on the class path while this is a module, which module-info cannot express.
      Module h2 = initializeFileSystems().getModule();
      getClass().getModule().addReads(h2).addExports(getClass().getPackageName(), h2);
      return OrderedFilePath.register() + UNORDERED_FILE_SYSTEM;
    } catch (ClassNotFoundException | LinkageError failure) {
      log.warn(
          "A power failure may damage the file {}.mv.db or lose its last messages, because this"
              + " version of H2 cannot be made to write in order: {}. Use {}",
          path,
          failure.toString(),
          RECOMMENDED_H2_ARTIFACT);
      return UNORDERED_FILE_SYSTEM;
    }
  }

  /**
   * Initializes H2's {@code FilePath} before any subclass. A thread that connects to H2 takes that
   * order, and would deadlock with one that takes the other.
   */
  static Class<?> initializeFileSystems() throws ClassNotFoundException {
    return Class.forName("org.h2.store.fs.FilePath");
  }

  static boolean isOpen(Path path) {
    return OPEN_FILES.contains(path.toAbsolutePath().normalize());
  }

  /** The damage that was found when the file was opened, and a failure of the last fsync. */
  @Override
  public List<String> risks() {
    List<String> risks = new ArrayList<>(damage);
    if (hasLastForceFailed) {
      risks.add(describeFailedForce());
    }
    return risks;
  }

  private String describeFailedForce() {
    return "The file "
        + path
        + ".mv.db cannot be forced to disk, so its latest messages may be lost. Check the disk and"
        + " its free space";
  }

  /** Opens or closes the file on a separate thread, because H2 fails in an interrupted one. */
  private static <T> T runUninterruptibly(Callable<T> work) throws SQLException {
    CompletableFuture<T> result = new CompletableFuture<>();
    Threads.start(
        "bowline-durable-file",
        () -> {
          try {
            result.complete(work.call());
          } catch (Exception | Error failure) {
            result.completeExceptionally(failure);
          }
        });
    try {
      return result.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof SQLException sql) {
        throw sql;
      }
      throw new IllegalStateException("H2 failed", failure.getCause());
    }
  }

  private Connection openOrExplainFailure(Callable<Connection> opening) {
    try {
      return runUninterruptibly(opening);
    } catch (SQLException failure) {
      if (FileDamageDetector.isCausedByDamage(failure)) {
        throw FileDamageDetector.damagedFileError(path, failure);
      }
      throw new JdbcStoreException(
          "The file "
              + path
              + ".mv.db cannot be opened: "
              + (failure.getErrorCode() == FILE_IN_USE_CODE
                  ? "another process has it open. Each instance of a service needs its own file"
                  : "see that its folder can be written and the disk has room; H2 says: "
                      + describeFailure(failure)),
          failure,
          false);
    }
  }

  private Connection checkForDamageAndOpen() throws SQLException {
    List<Path> folders = FileRecovery.foldersToForce(path);
    Path file = Path.of(path + ".mv.db");
    PrivateFiles.tighten(file);
    PrivateFiles.tighten(FileRecovery.copyOf(file));
    Findings findings =
        FileDamageDetector.checkBeforeOpening(
            file,
            () -> connectTo(url + ";DB_CLOSE_ON_EXIT=FALSE;TRACE_LEVEL_FILE=0;ACCESS_MODE_DATA=r"));
    damage = findings.problems();
    FileRecovery.write(UNORDERED_FILE_SYSTEM + path + ".mv.db", findings.recoveryWrites());
    PrivateFiles.createIfAbsent(file);
    Connection connection = open();
    folders.forEach(FileRecovery::forceFolder);
    return connection;
  }

  /** A file that {@link FileCompactor} cannot shrink is left to H2's compaction at the close. */
  private Connection open() throws SQLException {
    if (!lacksStoreAccess) {
      Connection connection = openWith(TUNING_OPTIONS + NO_COMPACTION_AT_CLOSE);
      if (store != null) {
        return connection;
      }
      connection.close();
    }
    return openWith(TUNING_OPTIONS);
  }

  private Connection openWith(String options) throws SQLException {
    Connection connection =
        connectTo(url + ";DB_CLOSE_ON_EXIT=FALSE;TRACE_LEVEL_FILE=0;WRITE_DELAY=0" + options);
    try (Statement statement = connection.createStatement()) {
      findAndConfigureStore(connection);
      statement.execute("set db_close_delay 0"); // a tool may have stored another in the file
      checkpoint(connection, true);
      return connection;
    } catch (SQLException failure) {
      connection.close();
      throw failure;
    }
  }

  private void findAndConfigureStore(Connection connection) throws SQLException {
    if (lacksStoreAccess) {
      return;
    }
    try {
      H2Store found = new H2Store(connection);
      found.protectRecentCommits();
      store = found;
    } catch (ReflectiveOperationException failure) {
      lacksStoreAccess = true;
      store = null;
      log.warn(
          "The file {}.mv.db is not compacted while it is open, and may grow with each message,"
              + " because this version of H2 lacks a method: {}. Use {}",
          path,
          failure.toString(),
          RECOMMENDED_H2_ARTIFACT);
    }
  }

  private Connection connectTo(String jdbcUrl) throws SQLException {
    Properties user = new Properties();
    user.setProperty("user", "sa");
    user.setProperty("password", "");
    Connection connection = driver.connect(jdbcUrl, user);
    if (connection == null) {
      throw new SQLException("The driver does not know " + url);
    }
    return connection;
  }

  /** Returns a connection once no other thread has one. The same thread closes it. */
  @Override
  public Connection getConnection() throws SQLException {
    exclusiveConnectionLock.lock();
    boolean given = false;
    try {
      Connection connection = withReleaseOnClose(reuseOrConnect());
      given = true;
      return connection;
    } finally {
      if (!given) {
        exclusiveConnectionLock.unlock();
      }
    }
  }

  private Connection reuseOrConnect() throws SQLException {
    synchronized (stateLock) {
      if (closed) {
        throw new SQLException("The file " + path + ".mv.db was closed", "08003");
      }
      if (!isDatabaseOpen()) {
        discard(idleConnection);
        discard(keepOpenConnection);
        idleConnection = null;
        keepOpenConnection = openOrExplainFailure(this::open);
      }
      Connection kept = idleConnection;
      idleConnection = null;
      return kept == null || kept.isClosed()
          ? connectTo(url + ";LOCK_TIMEOUT=" + LockWaitTimeout.DEFAULT.toMillis())
          : kept;
    }
  }

  /**
   * H2 closes a file that it could not write, which only a statement reveals. A new connection
   * would then open the file without its settings.
   */
  private boolean isDatabaseOpen() {
    try (Statement statement = keepOpenConnection.createStatement()) {
      return statement.execute("select 1");
    } catch (SQLException failure) {
      log.debug("The file {}.mv.db is opened again", path, failure);
      return false;
    }
  }

  private void discard(@Nullable Connection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException failure) {
      log.debug("A connection to {}.mv.db was discarded", path, failure);
    }
  }

  private void releaseConnection(Connection connection) throws SQLException {
    try {
      synchronized (stateLock) {
        if (!closed
            && idleConnection == null
            && !connection.isClosed()
            && connection.getAutoCommit()) {
          adjustRetention(connection);
          idleConnection = connection;
        } else {
          connection.close();
        }
      }
    } finally {
      exclusiveConnectionLock.unlock();
    }
  }

  /** Lets writes reach the disk in any order, and forces them only once many have accumulated. */
  void stopForcing() {
    if (forcesWrites) {
      forcesWrites = false;
      resumeForcing = OrderedFilePath.suspendOrdering(fileSystem + path + ".mv.db");
    }
  }

  /** Lets H2 reuse space sooner, for a producer that never calls {@link #stopForcing}. */
  void shortenRetention() {
    shortensRetention = true;
  }

  private void adjustRetention(Connection connection) {
    try {
      if (store != null && !forcesWrites) {
        store.protectCommitsOnDisk();
        if (hasLastForceFailed || store.isForceDue()) {
          checkpoint(connection, true);
        }
      } else if (store != null && shortensRetention) {
        store.shortenRetention();
      }
    } catch (SQLException failure) {
      // A failed fsync is reported already. Otherwise H2 has closed the file, and a send says so.
      log.debug("The retention of {}.mv.db could not be set", path, failure);
    }
  }

  /** Wraps a connection, so that closing it lets the next thread have one. */
  private Connection withReleaseOnClose(Connection connection) {
    AtomicBoolean open = new AtomicBoolean(true);
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("close")) {
            if (open.getAndSet(false)) {
              releaseConnection(connection);
            }
            return null;
          }
          if (method.getName().equals("isClosed") && !open.get()) {
            return true;
          }
          try {
            return method.invoke(connection, arguments);
          } catch (InvocationTargetException failure) {
            throw failure.getCause();
          }
        };
    return (Connection)
        Proxy.newProxyInstance(
            H2FileDataSource.class.getClassLoader(), new Class<?>[] {Connection.class}, calls);
  }

  /**
   * Returns when everything that was committed is written.
   *
   * @param syncsToDisk whether to write to the disk itself, and not only to the operating system
   */
  void checkpoint(Connection connection, boolean syncsToDisk) throws SQLException {
    if (syncsToDisk) {
      forceToDisk(connection);
    } else {
      JdbcCalls.execute(connection, "checkpoint");
    }
  }

  private void forceToDisk(Connection connection) throws SQLException {
    try {
      JdbcCalls.execute(connection, "checkpoint sync");
    } catch (SQLException failure) {
      hasLastForceFailed = true;
      throttledLog.warn("{}. H2 says: {}", describeFailedForce(), describeFailure(failure));
      throw failure;
    }
    hasLastForceFailed = false;
    if (store != null) {
      store.recordForce();
    }
  }

  /** Describes a failure of H2, with the operating system's reason, which H2's text leaves out. */
  static String describeFailure(Throwable failure) {
    String reason = "";
    for (Throwable cause : CauseChain.of(failure)) {
      if (cause instanceof IOException || cause instanceof OutOfMemoryError) {
        reason = " (" + cause + ")";
      }
    }
    return failure.getMessage() + reason;
  }

  /** The store of the caller's connection; empty if this version of H2 gives no access to it. */
  Optional<H2Store> store() {
    return Optional.ofNullable(store);
  }

  long sizeBytes() {
    return Path.of(path + ".mv.db").toFile().length();
  }

  Path path() {
    return path;
  }

  /** Closes the file once no other thread has a connection, which would keep it open. */
  @Override
  public void close() {
    exclusiveConnectionLock.lock();
    try {
      closeConnections();
    } finally {
      exclusiveConnectionLock.unlock();
    }
  }

  private void closeConnections() {
    synchronized (stateLock) {
      if (closed) {
        return;
      }
      closed = true;
      resumeForcing.run();
      OPEN_FILES.remove(path);
      try {
        runUninterruptibly(() -> {
          try {
            prepareFileForClose();
            if (idleConnection != null) {
              idleConnection.close();
            }
          } finally {
            keepOpenConnection.close();
          }
          return true;
        });
      } catch (SQLException failure) {
        throw new JdbcStoreException(
            "Closing the file " + path + ".mv.db failed: " + failure.getMessage(), failure, false);
      }
    }
  }

  private void prepareFileForClose() {
    try {
      if (!forcesWrites) { // H2 would not report a failure of the fsyncs with which it closes
        forceToDisk(keepOpenConnection);
      }
      if (store != null) {
        freeObsoleteCommits(store);
      }
    } catch (SQLException failure) {
      // A failed fsync of messages is reported already, and a later run can free the space.
      log.debug("The file {}.mv.db is closed after a failed write", path, failure);
      discard(idleConnection); // closing would throw that failure again
      discard(keepOpenConnection);
    }
  }

  /** H2 frees space only during a commit, and a short run has too few of them. */
  private void freeObsoleteCommits(H2Store forced) throws SQLException {
    forced.protectRecentCommits();
    forced.endRetention();
    if (sizeBytes() >= FileCompactor.MIN_FILE_BYTES) {
      FileCompactor.runClosingStep(keepOpenConnection, forced);
      for (long left = forced.countCommitsUntilEarlierRunsAreFreed(); left > 0; left--) {
        forced.markChanged();
        JdbcCalls.execute(keepOpenConnection, "checkpoint sync");
      }
    }
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException("The file has no other user");
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public void setLogWriter(PrintWriter out) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public int getLoginTimeout() {
    return 0;
  }

  @Override
  public java.util.logging.Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLException("This is no " + type.getName());
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return false;
  }
}
