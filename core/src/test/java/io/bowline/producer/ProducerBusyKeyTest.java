// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.message.Message;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A user learns when the order of a key limits the rate. In virtual time. */
class ProducerBusyKeyTest {
  private final SlowLinkFixture fixture = new SlowLinkFixture();

  /** Sends 300 messages, and returns the warnings about their topic. */
  private List<String> warnings(String topic, int keys) {
    fixture.broker.topic(topic, 1);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    Logger log = (Logger) LoggerFactory.getLogger("io.bowline.producer.engine.lane.SendDispatcher");
    log.addAppender(logged);
    fixture.finish(fixture.send(300, i -> Message.to(topic).key("k" + i % keys)));
    log.detachAppender(logged);
    return logged.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(topic))
        .toList();
  }

  @Test
  void aBusyKeyIsCountedAndLoggedOnceWithTheRemedy() {
    List<String> warnings = warnings("busy-key", 1);
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.getFirst().contains("Order.PIPELINED"), warnings::toString);
    assertEquals(299, fixture.count("key.waits"));
  }

  @Test
  void distinctKeysDoNotWait() {
    assertEquals(List.of(), warnings("distinct-keys", 300));
    assertEquals(0, fixture.count("key.waits"));
  }

  @Test
  void aPipelinedKeyDoesNotWait() {
    fixture.builder.order(Order.PIPELINED);
    assertEquals(List.of(), warnings("pipelined-key", 1));
    assertEquals(0, fixture.count("key.waits"));
  }
}
