// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.outbox.engine.lane.OneLaneOutbox;
import io.bowline.outbox.engine.store.RelayInternals;
import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** The outboxes of several databases have one name, so a relay logs a label with its database. */
@Isolated
final class RelayLogTest {
  private static final String NAME = "ledger";
  private static final String LABEL = NAME + "/north";

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 1).identified();
  private final OneLaneOutbox.Placements placements = new OneLaneOutbox.Placements();
  private final List<OutboxRelay> relays = new ArrayList<>();

  private class OneRow extends EmptyOutbox implements PlacementStore.Source {
    @Override
    public String name() {
      return NAME;
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      return new Standing(List.of(new LaneLease(0, relay, 1)), 1, 0);
    }

    @Override
    public List<Integer> ready(String relay) {
      return List.of(0);
    }

    @Override
    public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
      return pageOf(List.of(new OutboxRow(1, 0, Message.to("orders").key("k").id("m1"))), lanes);
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(placements);
    }
  }

  @BeforeEach
  void listen() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
  }

  @AfterEach
  void close() {
    logger.setLevel(null);
    logger.detachAppender(appender);
    relays.forEach(relay -> relay.close(Duration.ZERO));
  }

  private OutboxRelay start(OutboxStore store) {
    OutboxRelayBuilder builder =
        OutboxRelay.of(store, new ProducerBuilder(broker.connected(), "shop"));
    RelayInternals.of(builder).setLabel(LABEL);
    OutboxRelay relay = builder.start();
    relays.add(relay);
    return relay;
  }

  private Optional<String> findLine(String part) {
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(NAME) && line.contains(part))
        .findFirst();
  }

  private void assertLoggedWithLabel(String part) {
    Await.until("the log says " + part, () -> findLine(part).isPresent());
    String line = findLine(part).orElseThrow();
    assertTrue(line.contains(LABEL), line);
  }

  @Test
  void theStartSaysWhichOrderHolds() {
    start(new OneRow());
    assertLoggedWithLabel("It has no keySequences");

    start(
        new OneRow() {
          @Override
          public boolean numbered() {
            return true;
          }
        });
    assertLoggedWithLabel("are sent in the order of their commits");
  }

  @Test
  void theStartTheClosingAndFailedReadsNameTheDatabase() {
    OutboxRelay relay =
        start(
            new OneRow() {
              @Override
              public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
                throw new IllegalStateException("the table is damaged");
              }

              @Override
              public Duration overdue() {
                throw new IllegalStateException("the table is damaged");
              }
            });

    assertLoggedWithLabel("started");
    assertLoggedWithLabel("cannot be read");
    assertLoggedWithLabel("Scheduled messages");
    relay.close(Duration.ZERO);
    assertLoggedWithLabel("closed");
  }

  @Test
  void aFailedRenewalNamesTheDatabase() {
    start(
        new OneRow() {
          @Override
          public Standing beat(String relay, Duration lease) {
            throw new IllegalStateException("the database is away");
          }
        });

    assertLoggedWithLabel("renew");
  }

  @Test
  void theWaitForAMoveNamesTheDatabaseButThePlacementDoesNot() throws InterruptedException {
    OutboxRelay beforeMove = start(new OneRow());
    broker.nextSend();
    beforeMove.close(Duration.ZERO);
    placements.set(MoveState.MOVING);

    start(new OneRow());

    assertLoggedWithLabel("The relay sends nothing, because");
    assertEquals(NAME, placements.readAll().getFirst().owner().name());
  }
}
