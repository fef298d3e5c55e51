// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An address with the scheme of another broker than the one that runs there. */
@Tag("long")
final class WrongBrokerIT {

  /** The broker has a second to say what it is; a busy one may need several calls. */
  private static void recognised(BrokerServer broker, String right, String... wrong) {
    String host = BrokerAddress.parse(broker.address()).hosts(0).getFirst();
    String advice = "%s is a %s port: use the address %s://%s".formatted(host, right, right, host);
    for (String scheme : wrong) {
      AtomicReference<String> said = new AtomicReference<>("");
      Patience.until(
          "the right address is named",
          () -> {
            Result result = Shell.run("audit", scheme + "://" + host, "beans", "--timeout", "5s");
            assertEquals(ExitStatus.UNREACHABLE, result.status(), result.err());
            said.set(result.err());
            return result.err().contains(advice);
          },
          said::get);
    }
  }

  @Test
  void aRabbitMqIsRecognised() {
    recognised(Servers.rabbitmq(), "rabbitmq", "kafka", "rocketmq");
  }

  @Test
  void aKafkaIsRecognised() {
    recognised(Servers.kafka(), "kafka", "rabbitmq", "rocketmq");
  }

  @Test
  void aRocketMqProxyIsRecognised() {
    recognised(Servers.rocketmq(), "rocketmq", "kafka", "rabbitmq");
  }
}
