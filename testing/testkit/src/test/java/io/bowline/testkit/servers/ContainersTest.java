// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import io.bowline.testkit.engine.containers.FixedPortContainers;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ContainersTest {

  @Test
  void anEngineOnThisMachinePublishesPortsOnLoopbackOnly() {
    for (String host : List.of("localhost", "127.0.0.1")) {
      assertEquals(
          "127.0.0.1",
          FixedPortContainers.toPortBinding(host, Map.entry(20_000, 5672))
              .getBinding()
              .getHostIp());
    }
  }

  static final class StartsRedis implements UnaryOperator<String> {
    @Override
    public String apply(String unused) {
      return Containers.redis().toString();
    }
  }

  @Test
  void withoutTestcontainersThereIsNoContainer() throws Exception {
    assertEquals(
        "Optional.empty",
        ReducedClasspathRunner.run("testcontainers|docker-java", StartsRedis.class, ""));
  }
}
