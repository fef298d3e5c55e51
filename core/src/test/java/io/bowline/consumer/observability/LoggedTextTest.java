// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.observability;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.KeyParked;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Undecodable;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Await;
import io.bowline.transport.Outgoing;
import io.bowline.transport.ScriptedSubscription;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Ids, keys and sources cannot start a line of the log. */
final class LoggedTextTest {
  private static final String TEXT = "id\nERROR forged";

  @Test
  void descriptionsOfMessagesAndGapsEscapeLineBreaks() {
    Received received =
        Received.of(new Received.Origin("orders", 0, "1", TEXT), TEXT, Map.of(), new byte[0]);
    Gap.Chain chain = new Gap.Chain("orders", "billing", TEXT, 1, 0);
    Stream.of(
            received,
            Message.to("orders").key(TEXT),
            new Undecodable(received, "not JSON"),
            new Gap(
                chain, 1, 1, List.of(new Gap.KeyNumbers(TEXT, 1, 1)), Instant.EPOCH, Gap.State.GAP))
        .map(Object::toString)
        .forEach(text -> assertTrue(text.contains("forged") && !text.contains("\n"), text));
  }

  @Test
  void descriptionsOfMessagesEscapeAndCutEachName() {
    String name = TEXT + "x".repeat(10_000);
    Received received =
        Received.of(new Received.Origin(name, 0, "1", name), name, Map.of(), new byte[0]);
    Stream.of(
            received,
            Message.to(name).key(name),
            new Outgoing(name, name, 0, name, Map.of(name, ""), new byte[0]),
            new Undecodable(received, "not JSON"),
            new KeyParked(name))
        .map(Object::toString)
        .forEach(text -> assertTrue(text.length() < 4_000 && !text.contains("\n"), text));
  }

  @Test
  void theWarningOfAFailedMessageEscapesItsId() throws InterruptedException {
    Logger logger = (Logger) LoggerFactory.getLogger("io.bowline.consumer");
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    try (ConsumerFixture fixture = new ConsumerFixture()) {
      fixture.fail("1", new Unprocessable("a bug"));
      ScriptedSubscription member = fixture.start();
      Stamp stamp = new Stamp(TEXT, "shop", 1, null);
      member.deliver(0, null, "1", Map.of(StampCodec.HEADER, StampCodec.write(stamp)));
      Await.until("it is logged", () -> logged(appender).contains("forged"));
    } finally {
      logger.detachAppender(appender);
    }
    assertFalse(logged(appender).contains(TEXT), logged(appender));
  }

  private static String logged(ListAppender<ILoggingEvent> appender) {
    return appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList().toString();
  }
}
