// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.MissedHeartbeatException;
import com.rabbitmq.client.PossibleAuthenticationFailureException;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.ConnectFailureClassifier.TlsPortException;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.SendDelayReason;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.StuckWriteException;
import io.bowline.rabbitmq.engine.send.Messages;
import io.bowline.rabbitmq.engine.send.RabbitSend;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every row has what is seen, and what is made of it; a new row does not compile without. */
final class RabbitVerdictRuleTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Outgoing MESSAGE = Messages.message("m-1");

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ACKED")
  void eachFailureHasTheVerdictOfItsRule(RabbitVerdictRule row) {
    List<TransportException> failures = failures(row).toList();
    assertTrue(!failures.isEmpty() || row == RabbitVerdictRule.ACKED);
    assertEquals(expectedVerdict(row), row.verdict());
    for (TransportException failure : failures) {
      assertEquals(row.verdict(), failure.verdict(), failure.getMessage());
    }
  }

  @Test
  void acknowledgedIsConfirmed() {
    RabbitSend publication = Messages.publication("m", 0);
    publication.confirm();
    assertEquals("m", publication.outcome().join().messageId());
  }

  private static Verdict expectedVerdict(RabbitVerdictRule row) {
    return switch (row) {
      case ACKED -> throw new IllegalArgumentException("An acknowledged send has not failed");
      case UNROUTABLE -> Verdict.NOT_STORED;
      case UNBOUND_TAG -> Verdict.REFUSED;
      case RETURNED -> Verdict.UNKNOWN;
      case NACKED -> Verdict.UNKNOWN;
      case LATE -> Verdict.UNKNOWN;
      case CHANNEL_CLOSED -> Verdict.UNKNOWN;
      case EXCHANGE_REFUSED -> Verdict.REFUSED;
      case TOO_LARGE -> Verdict.REFUSED;
      case CONNECTION_CLOSED -> Verdict.UNKNOWN;
      case CONNECTION_LOST -> Verdict.UNKNOWN;
      case ENDED_BY_US -> Verdict.UNKNOWN;
      case WRITE_FAILED -> Verdict.UNKNOWN;
      case WRITE_STUCK -> Verdict.UNKNOWN;
      case BEHIND -> Verdict.NOT_STORED;
      case UNWRITABLE -> Verdict.REFUSED;
      case UNPUBLISHED -> Verdict.NOT_STORED;
      case BLOCKED -> Verdict.NOT_STORED;
      case FULL -> Verdict.NOT_STORED;
      case NO_TOPIC -> Verdict.REFUSED;
      case REFUSED_BEFORE -> Verdict.REFUSED;
      case NOT_ALLOWED -> Verdict.REFUSED;
      case CLOSED -> Verdict.REFUSED;
      case WRONG_CREDENTIALS -> Verdict.REFUSED;
      case NO_VHOST -> Verdict.REFUSED;
      case LIMIT -> Verdict.UNKNOWN;
      case CUT_AT_LOGIN -> Verdict.UNKNOWN;
      case NO_MECHANISM -> Verdict.REFUSED;
      case TLS_REFUSED -> Verdict.REFUSED;
      case NO_TLS -> Verdict.REFUSED;
      case ONLY_TLS -> Verdict.REFUSED;
      case UNREACHABLE -> Verdict.UNKNOWN;
    };
  }

  private static Stream<TransportException> failures(RabbitVerdictRule row) {
    return switch (row) {
      case ACKED -> Stream.of();
      case UNROUTABLE -> Stream.of(RabbitErrorClassifier.returnedFailure(MESSAGE, 312, "NO_ROUTE"));
      case UNBOUND_TAG -> Stream.of(RabbitErrorClassifier.unboundTagFailure(MESSAGE));
      case RETURNED ->
          Stream.of(RabbitErrorClassifier.returnedFailure(MESSAGE, 313, "NO_CONSUMERS"));
      case NACKED -> Stream.of(RabbitErrorClassifier.nackFailure(MESSAGE));
      case LATE -> Stream.of(RabbitErrorClassifier.confirmTimeoutFailure(MESSAGE, LONG, ""));
      case EXCHANGE_REFUSED ->
          Stream.of(
              RabbitErrorClassifier.exchangeRefusedFailure(
                  MESSAGE, Signals.channel(404, "no exchange 'x'")));
      case TOO_LARGE ->
          Stream.of(
              RabbitErrorClassifier.channelEndedFailure(
                  Messages.sized(20), Signals.channel(406, Signals.LARGER_THAN_10)));
      case BEHIND -> Stream.of(RabbitErrorClassifier.behindFailedSendFailure(MESSAGE, ""));
      case UNWRITABLE ->
          Stream.of(
              RabbitErrorClassifier.encodingFailure(
                  MESSAGE, new IllegalArgumentException("too long")));
      case UNPUBLISHED ->
          Stream.of(
              RabbitErrorClassifier.neverPublishedFailure(
                  MESSAGE, LONG, new SendDelayReason(false, "")));
      case BLOCKED ->
          Stream.of(
              RabbitErrorClassifier.neverPublishedFailure(
                  MESSAGE, LONG, new SendDelayReason(true, " alarm")));
      case FULL -> Stream.of(RabbitErrorClassifier.queueFullFailure(MESSAGE, "10 messages"));
      case NO_TOPIC, REFUSED_BEFORE, NOT_ALLOWED, CLOSED ->
          Stream.of(RabbitErrorClassifier.sendFailure(row, MESSAGE, "seen", "advice"));
      case CHANNEL_CLOSED, CONNECTION_CLOSED, CONNECTION_LOST, ENDED_BY_US ->
          ends(row).map(end -> cut(row, end));
      case WRITE_FAILED, WRITE_STUCK -> ends(row).map(end -> cut(row, end));
      default -> causes(row).map(cause -> opening(row, cause));
    };
  }

  private static Stream<ShutdownSignalException> ends(RabbitVerdictRule row) {
    return switch (row) {
      case CHANNEL_CLOSED ->
          Stream.of(403, 404, 405, 406, 541).map(code -> Signals.channel(code, "text"));
      case CONNECTION_CLOSED ->
          Stream.of(320, 501, 503, 504, 505, 506, 530, 540, 541)
              .map(code -> Signals.connection(code, "text"));
      case CONNECTION_LOST ->
          Stream.of(
                  new EOFException(),
                  new SocketException("Connection reset"),
                  new SocketTimeoutException(),
                  new SSLException("closed"),
                  new MissedHeartbeatException("missed"))
              .map(Signals::lost);
      case ENDED_BY_US ->
          Stream.of(Signals.ours(null), Signals.ours(new ClosedHereException("closed")));
      case WRITE_FAILED ->
          Stream.of(new IOException("Broken pipe"), new IllegalStateException()).map(Signals::ours);
      case WRITE_STUCK -> Stream.of(Signals.ours(new StuckWriteException("stuck")));
      default -> throw new AssertionError(row + " is no end of a channel");
    };
  }

  private static Stream<Exception> causes(RabbitVerdictRule row) {
    return switch (row) {
      case WRONG_CREDENTIALS ->
          Stream.of(
              new AuthenticationFailureException("refused"),
              new IOException(Signals.connection(403, "ACCESS_REFUSED")));
      case NO_VHOST ->
          Stream.of(new IOException(Signals.connection(530, "NOT_ALLOWED - vhost x not found")));
      case LIMIT ->
          Stream.of(new IOException(Signals.connection(530, "NOT_ALLOWED - limit (5) is reached")));
      case CUT_AT_LOGIN -> Stream.of(new PossibleAuthenticationFailureException("closed"));
      case NO_MECHANISM ->
          Stream.of(new IOException("No compatible authentication mechanism found - [PLAIN]"));
      case TLS_REFUSED ->
          Stream.of(
              handshake("PKIX path validation failed", new CertificateExpiredException()),
              handshake("Received fatal alert: bad_certificate", null),
              new IOException(Signals.lost(handshake("Received fatal alert: unknown_ca", null))));
      case NO_TLS -> Stream.of(new SSLException("Unsupported or unrecognized SSL message"));
      case ONLY_TLS -> Stream.of(new TlsPortException(new EOFException()));
      case UNREACHABLE ->
          Stream.of(
              new ConnectException("Connection refused"),
              new TimeoutException(),
              handshake("Received fatal alert: internal_error", null),
              handshake("Remote host terminated the handshake", new EOFException()));
      default -> throw new AssertionError(row + " is not about opening");
    };
  }

  private static TransportException cut(RabbitVerdictRule row, ShutdownSignalException reason) {
    assertEquals(row, RabbitErrorClassifier.ruleForShutdown(reason), reason.getMessage());
    return RabbitErrorClassifier.channelEndedFailure(MESSAGE, reason);
  }

  private static TransportException opening(RabbitVerdictRule row, Exception seen) {
    assertEquals(row, ConnectFailureClassifier.findRule(seen), String.valueOf(seen));
    TransportException failure = ConnectFailureClassifier.toTransportException("[host:5672]", seen);
    assertTrue(String.valueOf(failure.getMessage()).contains("[host:5672]"), failure.getMessage());
    Verdict wrapped =
        ConnectFailureClassifier.findRule(new NoHostException(Map.of("host:5672", seen))).verdict();
    assertEquals(row.verdict(), wrapped, "the same through the list of hosts");
    return failure;
  }

  private static Exception handshake(
      String message, @org.jspecify.annotations.Nullable Exception cause) {
    SSLHandshakeException failure = new SSLHandshakeException(message);
    if (cause != null) {
      failure.initCause(cause);
    }
    return failure;
  }
}
