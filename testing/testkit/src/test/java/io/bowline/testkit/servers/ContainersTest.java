// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import io.bowline.testkit.engine.containers.DockerEngineProbe;
import io.bowline.testkit.engine.containers.FixedPortContainers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ContainersTest {

  @Test
  void anEngineThatIsNotThereIsNoticed() {
    assertFalse(answersInTime(URI.create("unix:///nowhere/docker.sock")));
  }

  @Test
  void anEngineThatNeverAnswersIsNotWaitedFor() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertFalse(answersInTime(URI.create("tcp://127.0.0.1:" + silent.getLocalPort())));
    }
  }

  @Test
  void aClosedPortIsNoEngine() {
    int port = FreePorts.take(1).get(0);

    assertFalse(answersInTime(URI.create("tcp://127.0.0.1:" + port)));
  }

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

  private static boolean answersInTime(URI engine) {
    return assertTimeoutPreemptively(Patience.limit(), () -> DockerEngineProbe.isReachable(engine));
  }
}
