// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Keeps the in-memory brokers of test contexts apart, and warns if they share a real one. Spring's
 * test framework leaves contexts running in its cache, and their listeners would take the messages
 * of later tests. Thread-safe.
 */
final class TestContextBrokerIsolation {
  private static final Logger log = LoggerFactory.getLogger(TestContextBrokerIsolation.class);

  /** The brokers of the test contexts that are open. */
  private static final Set<String> BROKER_NAMES_IN_USE = ConcurrentHashMap.newKeySet();

  /** The address of each open test context, without its secrets. */
  private static final List<String> ADDRESSES_IN_USE = new CopyOnWriteArrayList<>();

  /**
   * From version 7 on, Spring stops the listeners and relays of the contexts that are not in use.
   */
  private static final boolean SPRING_PAUSES_CONTEXTS =
      ClassUtils.hasMethod(ConfigurableApplicationContext.class, "pause");

  private TestContextBrokerIsolation() {}

  /** Counts a test context as a user of its broker until the returned settings are cleaned up. */
  static BrokerAccessSettings registerAndWarnIfShared(BrokerAccessSettings broker) {
    if (SPRING_PAUSES_CONTEXTS || !isLoadingCachedTestContext()) {
      return broker;
    }
    String address = broker.toString();
    if (ADDRESSES_IN_USE.contains(address)) {
      LoggerFactory.getLogger("io.bowline.warnings.cached-test-context")
          .warn(
              "Another cached test context still runs on {}, and its listeners and its relay can"
                  + " take this test's messages. Put @DirtiesContext on the test classes that use"
                  + " this broker",
              address);
    }
    ADDRESSES_IN_USE.add(address);
    return new BrokerAccessSettings(
        broker.address(),
        broker.properties(),
        () -> {
          ADDRESSES_IN_USE.remove(address);
          broker.cleanUpAfterClose().run();
        });
  }

  /** Returns the requested broker, or a new one if another test context uses that. */
  static BrokerAccessSettings reserveOrCreateBroker(BrokerAccessSettings requested) {
    if (!isLoadingCachedTestContext()) {
      return requested;
    }
    String name = requested.parseAddress().hosts(0).getFirst();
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
        .walk(frames ->
            frames.anyMatch(frame ->
                frame.getClassName().startsWith("org.springframework.test.context.cache.")));
  }
}
