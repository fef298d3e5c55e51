// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.store.TestOutboxNames;
import io.bowline.spring.BowlineProperties;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the outboxes of cached test contexts apart from each other, and from that of a real service
 * in the same database. Each of them has an in-memory broker of its own, to which its relay would
 * send the messages of the others. A later context on a real broker is kept apart too, since its
 * record of that broker would hold the relay of the cached one. One for each context.
 */
public final class TestContextOutboxIsolation implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(TestContextOutboxIsolation.class);
  private static final Logger realDatabaseLog =
      LoggerFactory.getLogger("io.bowline.warnings.test-on-real-database");

  /** The database and the outbox of each open test context in memory. */
  private static final Set<List<String>> OUTBOXES_IN_USE = ConcurrentHashMap.newKeySet();

  private volatile @Nullable List<String> reservedDatabaseAndOutbox;

  /**
   * The configured name, unless a real broker or another test context has that outbox: then a new
   * one.
   *
   * @param databaseId identifies it; called only for a test context
   * @param outboxesNamed gives the outbox of a name in each database of the service
   */
  public String reserveUniqueOutboxName(
      BowlineProperties settings,
      Callable<String> databaseId,
      Function<String, Stream<OutboxStore>> outboxesNamed) {
    String name = Objects.requireNonNull(settings.outbox().name());
    boolean isInMemory = String.valueOf(settings.address()).strip().startsWith("memory:");
    if ((!isInMemory && OUTBOXES_IN_USE.isEmpty())
        || !TestContextBrokerIsolation.isLoadingCachedTestContext()) {
      return name;
    }
    String own = TestOutboxNames.of(name, UUID.randomUUID());
    List<String> outbox;
    try {
      if (isInMemory
          && outboxesNamed
              .apply(name)
              .anyMatch(one ->
                  PlacementStore.recordsRealBroker(
                      one, TopicBrokerPlacement.GroupOrOutbox.outbox(name)))) {
        realDatabaseLog.warn(
            "Outbox {} belongs to a real broker, so this test context uses {}. It still shares that"
                + " service's other tables. If it has the same source, it also uses up its key"
                + " numbers, which real consumers then miss. Give the test a database of its own."
                + " Or give it another bowline.source, and then turn off this logger",
            name,
            own);
        return own;
      }
      outbox = List.of(databaseId.call(), name);
    } catch (Exception away) {
      log.debug("The database of a test context is away", away);
      return name;
    }

    if (!isInMemory && !OUTBOXES_IN_USE.contains(outbox)) {
      return name;
    }
    if (isInMemory && OUTBOXES_IN_USE.add(outbox)) {
      reservedDatabaseAndOutbox = outbox;
      return name;
    }
    log.info("Another cached test context uses outbox {}, so this one uses {}", name, own);
    return own;
  }

  @Override
  public void close() {
    List<String> outbox = reservedDatabaseAndOutbox;
    if (outbox != null) {
      OUTBOXES_IN_USE.remove(outbox);
    }
  }
}
