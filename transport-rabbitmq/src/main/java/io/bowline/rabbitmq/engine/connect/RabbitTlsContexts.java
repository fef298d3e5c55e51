// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Address;
import io.bowline.engine.ThrottledLog;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The trusted authorities and the own certificate of TLS connections. Thread-safe. */
public final class RabbitTlsContexts {

  private final Supplier<SSLContext> contextLoader;
  private final ThrottledLog throttledLog = new ThrottledLog(RabbitTlsContexts.class);
  private volatile @Nullable SSLContext lastContext;

  private RabbitTlsContexts(Supplier<SSLContext> contextLoader) {
    this.contextLoader = contextLoader;
  }

  static RabbitTlsContexts forAmqp(RabbitSettings settings) {
    return new RabbitTlsContexts(() -> createContext(settings.trustStore(), settings.keyStore()));
  }

  /**
   * The TLS setup for the management API, which also trusts the JVM's authorities: a proxy with a
   * public certificate often serves the API.
   */
  public static RabbitTlsContexts forManagement(RabbitSettings settings) {
    return new RabbitTlsContexts(
        () -> createContext(settings.trustStore(), settings.keyStore(), true));
  }

  /**
   * Reads the files for a new connection. While they are unreadable, as in the middle of a renewal,
   * their last content is used.
   *
   * @throws TransportException REFUSED if they were never readable
   */
  public SSLContext reloadContext() {
    try {
      SSLContext read = contextLoader.get();
      lastContext = read;
      return read;
    } catch (TransportException unreadable) {
      SSLContext earlier = lastContext;
      if (earlier == null) {
        throw unreadable;
      }
      throttledLog.warn(
          "Using the certificates that were read earlier: {}", unreadable.getMessage());
      return earlier;
    }
  }

  /**
   * Reads the stores; without one for trust, the JVM's authorities are trusted.
   *
   * @throws TransportException REFUSED if one cannot be read, naming it
   */
  static SSLContext createContext(@Nullable KeyStoreFile trust, @Nullable KeyStoreFile key) {
    return createContext(trust, key, false);
  }

  private static SSLContext createContext(
      @Nullable KeyStoreFile trust, @Nullable KeyStoreFile key, boolean trustJvmAuthorities) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      TrustManagerFactory trusted = KeyStoreFile.trusting(trust);
      if (trustJvmAuthorities) {
        trusted.init(mergeAuthorities(trusted, KeyStoreFile.trusting(null)));
      }
      KeyManagerFactory own = null;
      if (key != null) {
        own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(key.read(), key.password().toCharArray());
      }
      context.init(own == null ? null : own.getKeyManagers(), trusted.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new TransportException(
          Verdict.REFUSED, "TLS with " + trust + " and " + key + " cannot be set up: " + e, e);
    }
  }

  private static KeyStore mergeAuthorities(TrustManagerFactory... sources)
      throws GeneralSecurityException, IOException {
    KeyStore all = KeyStore.getInstance("PKCS12");
    all.load(null, null);
    for (TrustManagerFactory source : sources) {
      for (X509Certificate one :
          ((X509TrustManager) source.getTrustManagers()[0]).getAcceptedIssuers()) {
        all.setCertificateEntry("authority-" + all.size(), one);
      }
    }
    return all;
  }

  /** Makes a TLS socket verify that the certificate belongs to the requested host. */
  static void enableHostVerification(SSLSocket socket) {
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
  }

  /** Whether a port uses TLS. Checks no certificate, and sends no secret. */
  static boolean isTlsPort(Address host, int timeoutMillis) {
    try (SSLSocket socket = (SSLSocket) createTrustAllContext().getSocketFactory().createSocket()) {
      socket.connect(new InetSocketAddress(host.getHost(), host.getPort()), timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      socket.startHandshake();
      return true;
    } catch (IOException | GeneralSecurityException e) {
      // A server that requires a client certificate also answers by TLS.
      return String.valueOf(e.getMessage()).contains("alert");
    }
  }

  private static SSLContext createTrustAllContext() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new TrustAllForProbe()}, null);
    return context;
  }
}
