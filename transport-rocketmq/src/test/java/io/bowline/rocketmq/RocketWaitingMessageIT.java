// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A message is reported after a minute. {@code DefaultRetriesTest} has the rule in virtual time.
 */
@Tag("long")
final class RocketWaitingMessageIT {
  private final String topic = "waiting-" + UUID.randomUUID();
  private final String group = topic + "-work";
  private final MeterRegistry meters = new SimpleMeterRegistry();

  private double readGauge(String name) {
    return meters.get(name).gauge().value();
  }

  @Test
  void aWaitingMessagePagesOnceItHoldsUpAnotherKey() {
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(group).deadLetters(topic + "-dead");
    try (Bowline bowline =
        Bowline.at(Servers.rocketmq().address())
            .metrics(meters)
            .connectTimeout(Patience.connect())
            .connect()) {
      bowline.admin().ensure(spec);
      try (var producer = bowline.producer("shop").open();
          var consumer =
              bowline
                  .consumer(spec, group)
                  .lagEvery(Duration.ofSeconds(1))
                  .start(message -> {
                    if (message.text().equals("bad")) {
                      throw new IllegalStateException("No such customer");
                    }
                  })) {
        producer.send(Message.to(topic).key("first").text("bad")).join();
        assertTrue(
            Patience.holdsWithin(
                Patience.limit().plusMinutes(2),
                () -> consumer.health().reason().contains("1 failed message waits")),
            "health reports the wait");
        assertEquals(0, readGauge("bowline.consumer.outage"));

        producer.send(Message.to(topic).key("second").text("good")).join();
        Patience.until("the gauge pages", () -> readGauge("bowline.consumer.outage") == 1);
      }
    }
  }
}
