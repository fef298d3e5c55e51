// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.netty.util.internal.logging.InternalLoggerFactory;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What a service on RocketMQ finds in its log. */
final class RocketLogIT {
  private final String topic = "log-" + UUID.randomUUID();
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  @AutoClose private final Bowline bowline = Patience.connect(Servers.rocketmq().address());

  @BeforeEach
  void createTopicAndListen() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    root.addAppender(logged);
  }

  @AfterEach
  void stopListening() {
    root.detachAppender(logged);
  }

  private boolean isLogged(String text) {
    return logged.list.stream().anyMatch(line -> line.getFormattedMessage().contains(text));
  }

  @Test
  void theAdminClientLeavesTheLogOfNettyAlone() {
    InternalLoggerFactory.getInstance("application").error("Netty reports {}", topic);
    assertTrue(isLogged("Netty reports " + topic));
  }
}
