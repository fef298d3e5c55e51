// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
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
  private BrokerFixture fixture;
  private @Nullable BrokerTestEnvironment env;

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
    env = null;
    String name = test.getTestMethod().orElseThrow().getName();
    String reason = impossible().get(name);
    Assumptions.assumeTrue(reason == null, () -> "Impossible here: " + name + ": " + reason);
    env = new BrokerTestEnvironment(fixture);
  }

  @AfterEach
  final void closeEnvironment() {
    if (env != null) {
      env.close();
    }
  }

  final BrokerFixture fixture() {
    return fixture;
  }

  final BrokerTestEnvironment env() {
    return Objects.requireNonNull(env, "the environment of this behaviour");
  }

  /** Returns the timeout that tests configure when they expect it to expire: 3 s. */
  static Duration shortTimeout() {
    return BrokerTestEnvironment.SHORT_TIMEOUT;
  }
}
