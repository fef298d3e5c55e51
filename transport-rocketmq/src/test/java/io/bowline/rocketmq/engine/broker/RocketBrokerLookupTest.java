// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.apache.rocketmq.client.exception.MQBrokerException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RocketBrokerLookupTest {
  /** The answer of a broker of version 5.2.0. */
  @Test
  void aRefusalOfTheFirstAclIsAMissingPermission() {
    MQBrokerException refusal =
        new MQBrokerException(
            1,
            "org.apache.rocketmq.acl.common.AclException: No default permission for"
                + " group:TOOLS_CONSUMER");

    assertDoesNotThrow(() -> RocketBrokerLookup.rethrowUnlessForbidden(refusal));
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "java.lang.NullPointerException")
  void anotherErrorWithTheSameCodeIsThrown(@Nullable String remark) {
    MQBrokerException error = new MQBrokerException(1, remark);

    assertThrows(MQBrokerException.class, () -> RocketBrokerLookup.rethrowUnlessForbidden(error));
  }
}
