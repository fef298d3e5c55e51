// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.PossibleAuthenticationFailureException;
import io.bowline.engine.Causes;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;

/** Finds the {@link VerdictRule} for a failed connection, and what to do about it. */
final class ConnectFailures {
  private static final Map<VerdictRule, String> ADVICE_BY_RULE =
      Map.of(
          VerdictRule.WRONG_CREDENTIALS,
          "check user and password (or the certificate's name); guest may log in from the broker's"
              + " own machine only",
          VerdictRule.NO_VHOST,
          "create the virtual host, or grant the user access to it",
          VerdictRule.LIMIT,
          "raise max-connections of the user or virtual host, or channel_max, so that fewer"
              + " connections are needed",
          VerdictRule.NO_MECHANISM,
          "set sasl.mechanism to one that the broker takes",
          VerdictRule.TLS_REFUSED,
          "check ssl.trust.store, the certificate's names and dates, and ssl.key.store",
          VerdictRule.NO_TLS,
          "use rabbitmq:// for a port without TLS",
          VerdictRule.ONLY_TLS,
          "use amqps:// for a port with TLS");

  /** TLS alerts of a server that is failing or shutting down; all others would occur again. */
  private static final Set<String> TRANSIENT_TLS_ALERTS =
      Set.of("internal_error", "user_canceled", "close_notify");

  private static final String TLS_ALERT_PREFIX = "fatal alert: ";

  private ConnectFailures() {}

  /** The exception to throw when no connection could be opened. */
  static TransportException toTransportException(String target, Throwable failure) {
    VerdictRule row = findRule(failure);
    boolean refused = row.verdict() == Verdict.REFUSED;
    return new TransportException(
        row.verdict(),
        (refused
                ? "RabbitMQ at " + target + " cannot be used: "
                : "No RabbitMQ at " + target + ": ")
            + RabbitVerdicts.describe(failure)
            + "; "
            + ADVICE_BY_RULE.getOrDefault(
                row, "check that one runs there and that the port is AMQP's"),
        failure);
  }

  static VerdictRule findRule(Throwable failure) {
    int code = RabbitVerdicts.replyCode(failure).orElse(0);
    if (code == AMQP.NOT_ALLOWED) {
      // The same code is used for a connection limit, which is temporary.
      boolean limit = RabbitVerdicts.describe(failure).contains("limit");
      return limit ? VerdictRule.LIMIT : VerdictRule.NO_VHOST;
    }
    if (code == AMQP.ACCESS_REFUSED
        || Causes.includeAnyOf(failure, AuthenticationFailureException.class)) {
      return VerdictRule.WRONG_CREDENTIALS;
    }
    if (Causes.includeAnyOf(failure, TlsPortException.class)) {
      return VerdictRule.ONLY_TLS;
    }
    SSLException tls = Causes.find(failure, SSLException.class).orElse(null);
    if (tls != null) {
      return findTlsRule(tls);
    }
    if (RabbitVerdicts.describe(failure).contains("No compatible authentication mechanism")) {
      return VerdictRule.NO_MECHANISM;
    }
    return Causes.includeAnyOf(failure, PossibleAuthenticationFailureException.class)
        ? VerdictRule.CUT_AT_LOGIN
        : VerdictRule.UNREACHABLE;
  }

  private static VerdictRule findTlsRule(SSLException failure) {
    String text = String.valueOf(failure.getMessage());
    if (text.contains("Unsupported or unrecognized SSL message")) {
      return VerdictRule.NO_TLS;
    }
    int alert = text.indexOf(TLS_ALERT_PREFIX);
    boolean refusing =
        alert >= 0
            && !TRANSIENT_TLS_ALERTS.contains(text.substring(alert + TLS_ALERT_PREFIX.length()));
    boolean ours =
        Causes.includeAnyOf(failure, CertificateException.class) || text.contains("No appropriate");
    return refusing || ours ? VerdictRule.TLS_REFUSED : VerdictRule.UNREACHABLE;
  }

  /** A plain AMQP connection was attempted to a TLS port. */
  static final class TlsPortException extends IOException {
    private static final long serialVersionUID = 1;

    TlsPortException(Throwable cause) {
      super("this port speaks TLS", cause);
    }
  }
}
