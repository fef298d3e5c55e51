// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import com.rabbitmq.client.Address;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** The trusted authorities and the own certificate of a TLS connection. */
final class RabbitTls {
  private RabbitTls() {}

  /**
   * Reads the stores; without one for trust, the JVM's authorities are trusted.
   *
   * @throws TransportException REFUSED if one cannot be read, naming it
   */
  static SSLContext context(@Nullable KeyStoreFile trust, @Nullable KeyStoreFile key) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      TrustManagerFactory trusted = KeyStoreFile.trusting(trust);
      KeyManagerFactory own = null;
      if (key != null) {
        own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(key.read(), key.password().toCharArray());
      }
      context.init(own == null ? null : own.getKeyManagers(), trusted.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new TransportException(
          Verdict.REFUSED, "TLS with " + trust + " and " + key + " cannot be set up: " + e, e);
    }
  }

  /** Makes a TLS socket verify that the certificate belongs to the requested host. */
  static void verifyHost(SSLSocket socket) {
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
  }

  /** Whether a port uses TLS. Checks no certificate, and sends no secret. */
  static boolean isUsedAt(Address host, int timeoutMillis) {
    try (SSLSocket socket = (SSLSocket) trustingAll().getSocketFactory().createSocket()) {
      socket.connect(host.toInetSocketAddress(host.getPort()), timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      socket.startHandshake();
      return true;
    } catch (IOException | GeneralSecurityException e) {
      // A server that requires a client certificate also answers by TLS.
      return String.valueOf(e.getMessage()).contains("alert");
    }
  }

  private static SSLContext trustingAll() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new TrustAllForProbe()}, null);
    return context;
  }
}
