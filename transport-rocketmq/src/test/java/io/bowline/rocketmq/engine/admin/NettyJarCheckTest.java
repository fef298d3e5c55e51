// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class NettyJarCheckTest {
  static final class Checks implements UnaryOperator<String> {
    @Override
    public String apply(String unused) {
      return NettyJarCheck.findConflict().orElse("none");
    }
  }

  @Test
  void jarsOfOneVersionHaveNoConflict() {
    assertEquals(Optional.empty(), NettyJarCheck.findConflict());
  }

  @Test
  void anOlderNettyCommonIsNamedWithTheCure() throws Exception {
    String conflict =
        ReducedClasspathRunner.runWithoutClass("io.netty.util.concurrent.Ticker", Checks.class);

    assertTrue(conflict.matches(".*netty-handler-4.*netty-common-4.*netty-bom.*"), conflict);
  }
}
