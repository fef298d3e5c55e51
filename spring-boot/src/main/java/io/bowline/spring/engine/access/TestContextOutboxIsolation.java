// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.spring.BowlineProperties;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the outboxes of cached test contexts apart if they share a database. Each of them has an
 * in-memory broker of its own, to which its relay would send the messages of the others. One for
 * each context.
 */
public final class TestContextOutboxIsolation implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(TestContextOutboxIsolation.class);

  /** The longest part of a name that leaves room for a suffix, in 64 characters. */
  private static final int MAX_NAME_PREFIX_LENGTH = 55;

  /** The database and the outbox of each test context that is open. */
  private static final Set<List<String>> OUTBOXES_IN_USE = ConcurrentHashMap.newKeySet();

  private volatile @Nullable List<String> reservedDatabaseAndOutbox;

  /**
   * The configured name, unless another test context has that outbox: then a new one.
   *
   * @param databaseId identifies it; called only for a test context
   */
  public String reserveUniqueOutboxName(BowlineProperties settings, Callable<String> databaseId) {
    String name = Objects.requireNonNull(settings.outbox().name());
    if (!String.valueOf(settings.address()).strip().startsWith("memory:")
        || !TestContextBrokerIsolation.isLoadingCachedTestContext()) {
      return name;
    }
    List<String> outbox;
    try {
      outbox = List.of(databaseId.call(), name);
    } catch (Exception away) {
      log.debug("The database of a test context is away", away);
      return name;
    }
    if (OUTBOXES_IN_USE.add(outbox)) {
      reservedDatabaseAndOutbox = outbox;
      return name;
    }
    String own =
        "%s-%.8s"
            .formatted(
                name.substring(0, Math.min(name.length(), MAX_NAME_PREFIX_LENGTH)),
                UUID.randomUUID());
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
