// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The admin client while no broker that it knows can be reached. */
final class KafkaOutOfReachIT {
  @Test
  void anAddressWithoutABrokerDoesNotFloodTheLog() {
    Logger logger = (Logger) LoggerFactory.getLogger("org.apache.kafka.clients.admin.internals");
    Level before = logger.getLevel();
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
    try {
      String nowhere = "kafka://127.0.0.1:" + FreePorts.take(1).getFirst() + "?client.id=nowhere";
      assertThrows(
          TransportException.class,
          () -> Bowline.at(nowhere).connectTimeout(Duration.ofSeconds(3)).connect());
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(before);
    }
    List<String> lines =
        appender.list.stream()
            .filter(event -> event.getThreadName().endsWith("nowhere"))
            .map(ILoggingEvent::getFormattedMessage)
            .toList();
    assertTrue(lines.size() < 20, () -> lines.size() + " lines, such as " + lines.getFirst());
  }

  /** The broker first advertises a port that is then closed, and after that another one. */
  @Test
  void theAdminFollowsBrokersThatHaveMovedBehindTheAddress() {
    try (LocalKafka server = LocalKafka.startNew()) {
      FaultProxy advertised = server.proxied().orElseThrow().proxy();
      try (FaultProxy address = FaultProxy.to("127.0.0.1", advertised.port());
          Bowline direct = Patience.connect(server.address());
          Bowline bowline = connectWithShortCalls("kafka://127.0.0.1:" + address.port())) {
        direct.admin().ensure(TopicSpec.of("orders").lanes(3));
        Patience.until("the old port answers", () -> findsTopic(bowline));

        address.leadTo("127.0.0.1", URI.create(server.address()).getPort());
        advertised.close();

        Patience.until("the new port answers", () -> findsTopic(bowline));
        assertEquals(0, advertised.open());
      }
    }
  }

  /** A relay would mistake that refusal for a failed login, and would never reconnect. */
  @Test
  void aPingTakesAMissingOrInvalidTopicForAnAnswer() {
    try (Transport transport = Transports.open(Patience.config(Servers.kafka().address()))) {
      assertDoesNotThrow(() -> transport.ping("missing-" + UUID.randomUUID()));
      assertDoesNotThrow(() -> transport.ping("not a name"));
    }
  }

  /** A call that goes to the old port lasts for the whole timeout. */
  private static Bowline connectWithShortCalls(String address) {
    return Bowline.at(address + "?default.api.timeout.ms=5000&request.timeout.ms=5000")
        .connectTimeout(Patience.connect())
        .connect();
  }

  private static boolean findsTopic(Bowline bowline) {
    try {
      return bowline.admin().topics().contains("orders");
    } catch (TransportException _) {
      return false;
    }
  }
}
