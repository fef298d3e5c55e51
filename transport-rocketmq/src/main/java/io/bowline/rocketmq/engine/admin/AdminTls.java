// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.engine.ThrottledLog;
import io.bowline.rocketmq.engine.connect.CertificateCheck;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.TrustedAuthorities;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslHandler;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.netty.NettyRemotingAbstract;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * TLS for the name servers and the brokers' own ports, with the trust that the proxies have.
 * RocketMQ's own TLS is set up for a whole JVM, accepts any certificate by default, and never
 * checks a host's name. Thread-safe.
 */
final class AdminTls extends JdkSslContext {
  private final TrustedAuthorities authorities;
  private final boolean verifiesHosts;
  private final ThrottledLog throttledLog = new ThrottledLog(AdminTls.class);
  private volatile Map<String, String> hostsByChosenAddress = Map.of();
  private volatile @Nullable HandshakeFailure lastFailure;

  private record HandshakeFailure(long nanos, String description) {}

  AdminTls(TrustedAuthorities authorities, boolean verifiesHosts) {
    super(
        authorities.newTlsContext(),
        /* isClient= */ true,
        null,
        IdentityCipherSuiteFilter.INSTANCE,
        null,
        ClientAuth.NONE,
        null,
        /* startTls= */ false);
    this.authorities = authorities;
    this.verifiesHosts = verifiesHosts;
  }

  /** Creates the client of an admin before its start, which may already open a connection. */
  void installIn(DefaultMQAdminExt admin, RPCHook signer) {
    admin.setUseTLS(true);
    Object client =
        MQClientManager.getInstance()
            .getOrCreateMQClientInstance(admin, signer)
            .getMQClientAPIImpl()
            .getRemotingClient();
    try {
      Field context = NettyRemotingAbstract.class.getDeclaredField("sslContext");
      context.setAccessible(true);
      context.set(client, this);
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw new TransportException(
          Verdict.REFUSED,
          "TLS for name servers and brokers cannot be set up with this version of rocketmq-remoting (%s). Use the one that bowline-transport-rocketmq declares"
              .formatted(e),
          e);
    }
  }

  /**
   * Records that name servers are called by IP addresses, although their certificates have their
   * names. Both lists have {@code host:port}, separated by semicolons, in the same order.
   */
  void recordChosenAddresses(String configured, String chosen) {
    String[] names = configured.split(";", -1);
    String[] addresses = chosen.split(";", -1);
    Map<String, String> hosts = new HashMap<>();
    for (int i = 0; i < addresses.length; i++) {
      if (!addresses[i].equals(names[i])) {
        hosts.put(addresses[i], names[i].substring(0, names[i].lastIndexOf(':')));
      }
    }
    hostsByChosenAddress = Map.copyOf(hosts);
  }

  /** Describes a handshake that has failed since then, since RocketMQ's client drops the cause. */
  Optional<String> describeFailureSince(long nanos) {
    return Optional.ofNullable(lastFailure)
        .filter(failure -> failure.nanos - nanos >= 0)
        .map(HandshakeFailure::description);
  }

  /** The client does not say for which server, so this handler replaces itself when it connects. */
  @Override
  protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls) {
    return new SslHandler(newEngine(allocator)) {
      @Override
      public void connect(
          ChannelHandlerContext context,
          SocketAddress server,
          SocketAddress local,
          ChannelPromise connected) {
        SslHandler ofServer = newHandlerFor((InetSocketAddress) server, connected);
        context.pipeline().replace(this, context.name(), ofServer);
        var _ = context.connect(server, local, connected);
      }
    };
  }

  private SslHandler newHandlerFor(InetSocketAddress server, ChannelPromise connected) {
    String address = server.getHostString() + ":" + server.getPort();
    String host = hostsByChosenAddress.getOrDefault(address, server.getHostString());
    SSLEngine engine = authorities.newTlsContext().createSSLEngine(host, server.getPort());
    engine.setUseClientMode(true);
    if (verifiesHosts) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      engine.setSSLParameters(parameters);
    }
    SslHandler handler = new SslHandler(engine);
    var _ =
        handler
            .handshakeFuture()
            .addListener(handshake -> {
              if (connected.isSuccess() && !handshake.isSuccess()) {
                recordFailure(address, handshake.cause());
              }
            });
    return handler;
  }

  private void recordFailure(String address, Throwable cause) {
    String description =
        "RocketMQ at " + address + " " + CertificateCheck.describeFailureBeyondProxies(cause);
    lastFailure = new HandshakeFailure(System.nanoTime(), description);
    // Checks in the background have no caller. A closed connection may be a mere restart.
    if (RocketErrorClassifier.isCertificateRejected(cause)) {
      throttledLog.warn("{}", description);
    }
  }
}
