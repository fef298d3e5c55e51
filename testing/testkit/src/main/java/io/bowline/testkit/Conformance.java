// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;

/**
 * The base of the conformance kits: one broker for the class, and a new environment for each test.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Conformance {
  /** The resource that a test locks for itself if it kills or pauses the broker. */
  static final String BROKER = "io.bowline.testkit.broker";

  private BrokerFixture fixture;
  private final Map<Thread, BrokerTestEnvironment> environments = new ConcurrentHashMap<>();

  /** The broker under test; called once for the class. */
  protected abstract BrokerFixture broker();

  /**
   * Tests that this broker cannot pass, by method name, each with the reason. They are reported as
   * skipped, with name and reason. Empty by default.
   */
  protected Map<String, String> impossible() {
    return Map.of();
  }

  @BeforeAll
  final void openBroker() {
    Set<String> unknown = new TreeSet<>(impossible().keySet());
    for (Class<?> type = getClass(); type != null; type = type.getSuperclass()) {
      Arrays.stream(type.getDeclaredMethods())
          .filter(method -> method.isAnnotationPresent(Test.class))
          .forEach(method -> unknown.remove(method.getName()));
    }
    assertEquals(Set.of(), unknown, "impossible() names behaviours that do not exist");
    fixture = broker();
  }

  @BeforeEach
  final void openEnvironment(TestInfo test) {
    String name = test.getTestMethod().orElseThrow().getName();
    String reason = impossible().get(name);
    Assumptions.assumeTrue(reason == null, () -> "Impossible here: " + name + ": " + reason);
    environments.put(Thread.currentThread(), new BrokerTestEnvironment(fixture));
  }

  @AfterEach
  final void closeEnvironment() {
    BrokerTestEnvironment env = environments.get(Thread.currentThread());
    try {
      if (env != null) {
        env.close();
      }
    } finally {
      environments.remove(Thread.currentThread());
    }
  }

  final BrokerFixture fixture() {
    return fixture;
  }

  /** The environment of this thread's test. Other threads can ask only while no tests overlap. */
  final BrokerTestEnvironment env() {
    BrokerTestEnvironment own = environments.get(Thread.currentThread());
    if (own != null) {
      return own;
    }
    List<BrokerTestEnvironment> open = List.copyOf(environments.values());
    assertEquals(1, open.size(), "running tests: call env() on the thread of the test");
    return open.getFirst();
  }

  /** Returns the timeout that tests configure when they expect it to expire: 3 s. */
  static Duration shortTimeout() {
    return BrokerTestEnvironment.SHORT_TIMEOUT;
  }
}
