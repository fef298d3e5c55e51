// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DemoCommandTest {
  @Test
  void withoutArgumentsItRunsOnKafka() {
    assertEquals(new DemoCommand("kafka", false, List.of()), DemoCommand.parse(List.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "--orders 5, kafka, --orders 5, ''",
    "rocketmq --orders 5, rocketmq, --orders 5, ''",
    "amqps://h, rabbitmq, amqps://h, ''",
    "rabbitmq --database mongodb://h, rabbitmq, --database mongodb://h, rabbitmq-3",
    "example rabbitmq, rabbitmq, '', rabbitmq-3",
    "example rocketmq://h, rocketmq, rocketmq://h, ''",
    "move, move, '', rabbitmq-3",
    "move kafka rocketmq, move, kafka rocketmq, ''",
    "faults rabbitmq, faults, rabbitmq, databases rabbitmq-3"
  })
  void theArgumentsChooseTheDemoAndWhatItInstalls(
      String line, String name, String arguments, String scripts) {
    DemoCommand command = DemoCommand.parse(List.of(line.split(" ")));

    assertEquals(name, command.name());
    assertEquals(arguments, String.join(" ", command.arguments()));
    assertEquals(scripts, String.join(" ", command.installScripts(false)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"pulsar://h", "move://h", "example move", "example kafka a b"})
  void otherArgumentsAreRefused(String line) {
    assertThrows(IllegalArgumentException.class, () -> DemoCommand.parse(List.of(line.split(" "))));
  }
}
