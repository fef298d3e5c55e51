// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.ThrottledLog;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;

/** The authorities that a new connection trusts, as the trust store has them then. Thread-safe. */
public final class TrustedAuthorities {
  private final RocketSettings settings;
  private final ThrottledLog throttledLog = new ThrottledLog(TrustedAuthorities.class);
  private volatile TrustManagerFactory lastRead;

  /** Throws REFUSED if the trust store cannot be read. */
  TrustedAuthorities(RocketSettings settings) {
    this.settings = settings;
    lastRead = read(settings);
  }

  private static TrustManagerFactory read(RocketSettings settings) {
    return settings.verifiesCertificates()
        ? KeyStoreFile.trusting(settings.trustStore())
        : InsecureTrustManagerFactory.INSTANCE;
  }

  /**
   * Keeps the last authorities if the trust store is unreadable: a file that is just being replaced
   * must not prevent a connection.
   */
  TrustManagerFactory reload() {
    try {
      lastRead = read(settings);
    } catch (TransportException e) {
      throttledLog.warn("{}. The authorities that were read before stay trusted", e.getMessage());
    }
    return lastRead;
  }

  /** Creates a context of the JDK for a new connection. */
  public SSLContext newTlsContext() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, reload().getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new TransportException(Verdict.REFUSED, "This JVM has no TLS: " + e.getMessage(), e);
    }
  }
}
