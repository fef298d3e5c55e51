// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

@EnabledOnOs(value = OS.LINUX, disabledReason = "the scripts that it names need Linux")
@Isolated("sets system properties")
class MissingServerPolicyTest {
  private static final String REASON = "No Redis on this machine; run scripts/databases";

  @BeforeEach
  @AfterEach
  void forgetProperty() {
    System.clearProperty(MissingServerPolicy.OPTIONAL_SERVERS_PROPERTY);
  }

  @Test
  void aUsersTestFailsWithTheReason() {
    assertEquals(REASON, assertInstanceOf(IllegalStateException.class, redis()).getMessage());
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "MongoDB"})
  void aTestOfARequiredServerFails(String optional) {
    System.setProperty(MissingServerPolicy.OPTIONAL_SERVERS_PROPERTY, optional);
    assertInstanceOf(IllegalStateException.class, redis());
  }

  @ParameterizedTest
  @ValueSource(strings = {"all", "MongoDB,Redis"})
  void aTestOfAnOptionalServerIsSkippedWithTheReason(String optional) {
    System.setProperty(MissingServerPolicy.OPTIONAL_SERVERS_PROPERTY, optional);
    assertEquals(REASON, assertInstanceOf(TestAbortedException.class, redis()).getMessage());
  }

  private static RuntimeException redis() {
    return MissingServerPolicy.failOrSkipException("Redis", "scripts/databases");
  }
}
