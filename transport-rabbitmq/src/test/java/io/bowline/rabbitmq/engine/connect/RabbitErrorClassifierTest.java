// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.send.Messages;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.net.ConnectException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** What the rows of {@link RabbitVerdictRuleTest} do not say. */
final class RabbitErrorClassifierTest {
  private static final Outgoing MESSAGE = Messages.message("m-1");

  @Test
  void tooLargeIsRefusedForTheLargeOneOnly() {
    var reason = Signals.channel(406, Signals.LARGER_THAN_10);
    holds(Verdict.REFUSED, RabbitErrorClassifier.channelEndedFailure(Messages.sized(11), reason));
    holds(Verdict.UNKNOWN, RabbitErrorClassifier.channelEndedFailure(Messages.sized(10), reason));
    assertEquals(OptionalInt.of(10), RabbitErrorClassifier.parseMaxBodyBytes(reason));
    assertEquals(
        OptionalInt.of(5),
        RabbitErrorClassifier.parseMaxBodyBytes(
            Signals.channel(406, "message size 7 is larger than max size 5")));
    assertEquals(
        OptionalInt.empty(),
        RabbitErrorClassifier.parseMaxBodyBytes(Signals.channel(404, Signals.LARGER_THAN_10)));
  }

  @Test
  void theExchangeOfARefusalIsRead() {
    String text = "ACCESS_REFUSED - write access to exchange 'orders' in vhost '/' refused";
    assertTrue(RabbitErrorClassifier.isCausedByExchange(Signals.channel(403, text), "orders"));
    assertFalse(RabbitErrorClassifier.isCausedByExchange(Signals.channel(403, text), "order"));
    assertFalse(RabbitErrorClassifier.isCausedByExchange(Signals.channel(406, text), "orders"));
  }

  @Test
  void aRequestIsRefusedOnlyIfTheBrokerRefusedIt() {
    for (int code : new int[] {403, 404, 405, 406}) {
      holds(
          Verdict.REFUSED,
          RabbitErrorClassifier.requestFailure("x", new IOException(Signals.channel(code, "t"))));
    }
    holds(
        Verdict.UNKNOWN,
        RabbitErrorClassifier.requestFailure("x", new IOException(Signals.channel(541, "t"))));
    holds(Verdict.UNKNOWN, RabbitErrorClassifier.requestFailure("x", new IOException("gone")));
  }

  @Test
  void ofSeveralHostsTheOneThatRefusesCounts() {
    Map<String, Exception> seen = new LinkedHashMap<>();
    seen.put("a:5672", new ConnectException("Connection refused"));
    seen.put("b:5672", new IOException(Signals.connection(403, "ACCESS_REFUSED")));
    TransportException failure =
        ConnectFailureClassifier.toTransportException("[a, b]", new NoHostException(seen));
    holds(Verdict.REFUSED, failure);
    String text = String.valueOf(failure.getMessage());
    assertTrue(text.contains("403 ACCESS_REFUSED"), text);
  }

  @Test
  void ofSeveralSilentHostsEachIsNamed() {
    Map<String, Exception> seen = new LinkedHashMap<>();
    seen.put("a:5672", new ConnectException("Connection refused"));
    seen.put("b:5672", new IOException("No route"));
    TransportException failure =
        ConnectFailureClassifier.toTransportException("[a, b]", new NoHostException(seen));
    holds(Verdict.UNKNOWN, failure);
    String text = String.valueOf(failure.getMessage());
    assertTrue(text.contains("a:5672 ConnectException") && text.contains("b:5672 IO"), text);
  }

  @Test
  void everyFailureNamesItsMessageAndPlace() {
    String text = String.valueOf(RabbitErrorClassifier.nackFailure(MESSAGE).getMessage());
    assertTrue(text.startsWith("Message m-1 to orders, lane 3,"), text);
  }

  @Test
  void aFailureWithoutAMessageIsDescribedByItsType() {
    assertEquals(
        "IOException (TimeoutException)",
        RabbitErrorClassifier.describe(new IOException(null, new TimeoutException())));
  }

  private static void holds(Verdict expected, TransportException failure) {
    assertEquals(expected, failure.verdict(), failure.getMessage());
  }
}
