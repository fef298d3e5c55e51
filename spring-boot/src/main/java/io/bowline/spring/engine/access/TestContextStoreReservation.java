// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the retry store and the gap store of a database for the cached test contexts in memory that
 * use them. A later test context on a real broker would record that broker there, which holds their
 * listeners. One for each context, created while it loads. Thread-safe.
 */
public final class TestContextStoreReservation implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(TestContextStoreReservation.class);

  /** The database of each open test context in memory that uses these stores. */
  private static final List<String> DATABASES_IN_USE = new CopyOnWriteArrayList<>();

  private final boolean isTestContext = TestContextBrokerIsolation.isLoadingCachedTestContext();
  private final boolean isInMemory;
  private final Callable<String> databaseId;
  private @Nullable Boolean isReservedByOther;
  private Optional<String> reservedDatabase = Optional.empty();

  /**
   * Reserves nothing yet.
   *
   * @param databaseId identifies the database; called only for a test context
   */
  public TestContextStoreReservation(boolean isInMemory, Callable<String> databaseId) {
    this.isInMemory = isInMemory;
    this.databaseId = databaseId;
  }

  /** Reserves the stores until this is closed, if the context is that of a test in memory. */
  public synchronized void reserveStores() {
    if (isTestContext && isInMemory && reservedDatabase.isEmpty()) {
      reservedDatabase = readDatabaseId();
      reservedDatabase.ifPresent(DATABASES_IN_USE::add);
    }
  }

  /** Whether this context must leave the stores to another. The first answer stays. */
  public synchronized boolean checkIfReservedByOther() {
    if (isReservedByOther == null) {
      isReservedByOther =
          isTestContext
              && !isInMemory
              && !DATABASES_IN_USE.isEmpty()
              && readDatabaseId().filter(DATABASES_IN_USE::contains).isPresent();
      if (isReservedByOther) {
        LoggerFactory.getLogger("io.bowline.warnings.cached-test-context")
            .warn(
                "Another cached test context uses the retry store or the gap store of this"
                    + " database, so this test on a real broker keeps stored retries and gaps in"
                    + " memory, and does not test their tables. Give it a database of its own, or"
                    + " put @DirtiesContext on the test classes with the in-memory broker");
      }
    }
    return isReservedByOther;
  }

  private Optional<String> readDatabaseId() {
    try {
      return Optional.of(databaseId.call());
    } catch (Exception away) {
      log.debug("The database of a test context is away", away);
      return Optional.empty();
    }
  }

  @Override
  public synchronized void close() {
    reservedDatabase.ifPresent(DATABASES_IN_USE::remove);
    reservedDatabase = Optional.empty();
  }
}
