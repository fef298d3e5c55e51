// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the in-memory brokers of test contexts apart. Spring's test framework leaves contexts
 * running in its cache, and their listeners would take the messages of later tests. Thread-safe.
 */
final class TestContextBrokerIsolation {
  private static final Logger log = LoggerFactory.getLogger(TestContextBrokerIsolation.class);

  /** The brokers of the test contexts that are open. */
  private static final Set<String> BROKER_NAMES_IN_USE = ConcurrentHashMap.newKeySet();

  private TestContextBrokerIsolation() {}

  /** Returns the requested broker, or a new one if another test context uses that. */
  static BrokerAccessSettings reserveOrCreateBroker(BrokerAccessSettings requested) {
    if (!isLoadingCachedTestContext()) {
      return requested;
    }
    String name = requested.parseAddress().hosts(0).get(0);
    if (BROKER_NAMES_IN_USE.add(name)) {
      return new BrokerAccessSettings(
          requested.address(), requested.properties(), () -> BROKER_NAMES_IN_USE.remove(name));
    }
    String own = "memory://context-" + UUID.randomUUID();
    log.warn(
        "Another cached test context uses {}, so this one uses {}. If its tests look at the broker"
            + " by InMemoryBroker.named, give them a name of their own in bowline.address",
        requested,
        own);
    return new BrokerAccessSettings(own, requested.allProperties());
  }

  /**
   * Whether Spring's test framework is loading this context for its cache. Contexts that a test
   * starts itself share a broker on purpose.
   */
  static boolean isLoadingCachedTestContext() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(
                    frame ->
                        frame
                            .getClassName()
                            .startsWith("org.springframework.test.context.cache.")));
  }
}
