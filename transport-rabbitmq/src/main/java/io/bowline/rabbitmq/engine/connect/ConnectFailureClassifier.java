// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.PossibleAuthenticationFailureException;
import io.bowline.engine.CauseChain;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;

/** Finds the {@link RabbitVerdictRule} for a failed connection, and what to do about it. */
final class ConnectFailureClassifier {
  private static final Map<RabbitVerdictRule, String> ADVICE_BY_RULE =
      Map.of(
          RabbitVerdictRule.WRONG_CREDENTIALS,
          "check user and password (or the certificate's name); guest may log in from the broker's"
              + " own machine only",
          RabbitVerdictRule.NO_VHOST,
          "create the virtual host, or grant the user access to it",
          RabbitVerdictRule.LIMIT,
          "raise max-connections of the user or virtual host, or channel_max, so that fewer"
              + " connections are needed",
          RabbitVerdictRule.NO_MECHANISM,
          "set sasl.mechanism to one that the broker takes",
          RabbitVerdictRule.TLS_REFUSED,
          "check ssl.trust.store, the certificate's names and dates, and ssl.key.store",
          RabbitVerdictRule.NO_TLS,
          "use rabbitmq:// for a port without TLS",
          RabbitVerdictRule.ONLY_TLS,
          "use amqps:// for a port with TLS");

  /** TLS alerts of a server that is failing or shutting down; all others would occur again. */
  private static final Set<String> TRANSIENT_TLS_ALERTS =
      Set.of("internal_error", "user_canceled", "close_notify");

  private static final String TLS_ALERT_PREFIX = "fatal alert: ";

  private ConnectFailureClassifier() {}

  /** The exception to throw when no connection could be opened. */
  static TransportException toTransportException(String target, Throwable failure) {
    RabbitVerdictRule row = findRule(failure);
    boolean refused = row.verdict() == Verdict.REFUSED;
    return new TransportException(
        row.verdict(),
        (refused
                ? "RabbitMQ at " + target + " cannot be used: "
                : "No RabbitMQ at " + target + ": ")
            + RabbitErrorClassifier.describe(failure)
            + "; "
            + ADVICE_BY_RULE.getOrDefault(
                row, "check that one runs there and that the port is AMQP's"),
        failure);
  }

  static RabbitVerdictRule findRule(Throwable failure) {
    int code = RabbitErrorClassifier.replyCode(failure).orElse(0);
    if (code == AMQP.NOT_ALLOWED) {
      // The same code is used for a connection limit, which is temporary.
      boolean limit = RabbitErrorClassifier.describe(failure).contains("limit");
      return limit ? RabbitVerdictRule.LIMIT : RabbitVerdictRule.NO_VHOST;
    }
    if (code == AMQP.ACCESS_REFUSED
        || CauseChain.containsAnyOf(failure, AuthenticationFailureException.class)) {
      return RabbitVerdictRule.WRONG_CREDENTIALS;
    }
    if (CauseChain.containsAnyOf(failure, TlsPortException.class)) {
      return RabbitVerdictRule.ONLY_TLS;
    }
    SSLException tls = CauseChain.find(failure, SSLException.class).orElse(null);
    if (tls != null) {
      return findTlsRule(tls);
    }
    if (RabbitErrorClassifier.describe(failure)
        .contains("No compatible authentication mechanism")) {
      return RabbitVerdictRule.NO_MECHANISM;
    }
    return CauseChain.containsAnyOf(failure, PossibleAuthenticationFailureException.class)
        ? RabbitVerdictRule.CUT_AT_LOGIN
        : RabbitVerdictRule.UNREACHABLE;
  }

  private static RabbitVerdictRule findTlsRule(SSLException failure) {
    String text = String.valueOf(failure.getMessage());
    if (text.contains("Unsupported or unrecognized SSL message")) {
      return RabbitVerdictRule.NO_TLS;
    }
    int alert = text.indexOf(TLS_ALERT_PREFIX);
    boolean refusing =
        alert >= 0
            && !TRANSIENT_TLS_ALERTS.contains(text.substring(alert + TLS_ALERT_PREFIX.length()));
    boolean ours =
        CauseChain.containsAnyOf(failure, CertificateException.class)
            || text.contains("No appropriate");
    return refusing || ours ? RabbitVerdictRule.TLS_REFUSED : RabbitVerdictRule.UNREACHABLE;
  }

  /** A plain AMQP connection was attempted to a TLS port. */
  static final class TlsPortException extends IOException {
    private static final long serialVersionUID = 1;

    TlsPortException(Throwable cause) {
      super("this port speaks TLS", cause);
    }
  }
}
