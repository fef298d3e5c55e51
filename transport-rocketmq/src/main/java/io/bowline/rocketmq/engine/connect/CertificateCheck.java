// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.CauseChain;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Checks the certificate of a server before the client connects, to report a wrong one at once and
 * clearly. The client itself only sees a broken connection, and retries.
 */
public final class CertificateCheck {
  private static final String SKIP_VERIFICATION_HINT =
      "; ssl.verify=false accepts any certificate, for tests only";

  private final SSLContext context;
  private final int timeoutMillis;

  CertificateCheck(SSLContext context, Duration timeout) {
    this.context = context;
    timeoutMillis = Math.toIntExact(Math.min(timeout.toMillis(), Integer.MAX_VALUE));
  }

  /**
   * Performs a TLS handshake and closes.
   *
   * @param address {@code host:port}, an IPv6 host in brackets
   * @param describeFailure says why a handshake failed, as a clause whose subject is the server
   * @throws TransportException REFUSED if the certificate is not valid for this host
   * @throws IOException if it cannot be reached
   */
  void verify(String address, Function<Throwable, String> describeFailure) throws IOException {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon).replace("[", "").replace("]", "");
    int port = Integer.parseInt(address.substring(colon + 1));
    try (Socket plain = new Socket()) {
      plain.connect(new InetSocketAddress(host, port), timeoutMillis);
      plain.setSoTimeout(timeoutMillis);
      try (Socket socket = context.getSocketFactory().createSocket(plain, host, port, true)) {
        SSLSocket tls = (SSLSocket) socket;
        SSLParameters parameters = tls.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(new String[] {"h2"});
        tls.setSSLParameters(parameters);
        tls.startHandshake();
      } catch (SSLException e) {
        throw new TransportException(
            Verdict.REFUSED, "RocketMQ at %s %s".formatted(address, describeFailure.apply(e)), e);
      }
    }
  }

  /** Why a handshake failed, as a clause whose subject is a name server or a broker. */
  public static String describeFailureBeyondProxies(Throwable failure) {
    Throwable reason =
        CauseChain.find(failure, CertificateException.class)
            .map(Throwable.class::cast)
            .orElse(failure);
    return "shows no certificate that is trusted for its address (%s). TLS covers name servers and brokers too, so give them such a certificate, by tls.test.mode.enable=false, tls.server.certPath and tls.server.keyPath. If their ports are in a private network, ssl=proxy leaves them unencrypted"
        .formatted(Objects.requireNonNullElse(reason.getMessage(), "it closed the connection"));
  }

  /** Why a handshake failed, as a clause whose subject is the proxy. */
  static String describeHandshakeFailure(Throwable failure) {
    Throwable expired = CauseChain.find(failure, CertificateExpiredException.class).orElse(null);
    if (expired != null) {
      return "has a certificate that expired (" + expired.getMessage() + "): renew it there";
    }
    Throwable early = CauseChain.find(failure, CertificateNotYetValidException.class).orElse(null);
    if (early != null) {
      return "has a certificate that is not valid yet (" + early.getMessage() + ")";
    }
    if (RocketErrorClassifier.isCertificateRejected(failure)) {
      CertificateException other =
          CauseChain.find(failure, CertificateException.class).orElse(null);
      String text = String.valueOf((other == null ? failure : other).getMessage());
      return text.contains("certification path") || text.contains("trustAnchors")
          ? "has a certificate of an authority that is not trusted here ("
              + text
              + "): name the authority's certificate by ssl.trust.store"
              + SKIP_VERIFICATION_HINT
          : "has a certificate that is not for this host, or not in order ("
              + text
              + ")"
              + SKIP_VERIFICATION_HINT;
    }
    return String.valueOf(failure.getMessage()).contains("unrecognized SSL message")
        ? "does not speak TLS: name the gRPC port of a proxy, 8081 by default, or set ssl=false"
        : "broke off the TLS handshake: " + failure.getMessage();
  }
}
