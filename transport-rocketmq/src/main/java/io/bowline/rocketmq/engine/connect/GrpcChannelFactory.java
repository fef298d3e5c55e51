// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.apache.rocketmq.client.java.route.Endpoints;
import org.apache.rocketmq.shaded.grpc.netty.GrpcSslContexts;
import org.apache.rocketmq.shaded.grpc.netty.NettyChannelBuilder;
import org.apache.rocketmq.shaded.io.grpc.ManagedChannel;
import org.apache.rocketmq.shaded.io.grpc.NameResolver;
import org.apache.rocketmq.shaded.io.grpc.NameResolverRegistry;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;

/**
 * Creates gRPC channels, each with the authorities that the trust store has when the channel is
 * created. Thread-safe.
 */
final class GrpcChannelFactory {
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  private final RocketSettings settings;
  private final RocketExecutors workers;
  private final TrustedAuthorities authorities;

  GrpcChannelFactory(
      RocketSettings settings, RocketExecutors workers, TrustedAuthorities authorities) {
    this.settings = settings;
    this.workers = workers;
    this.authorities = authorities;
  }

  /**
   * A channel that connects at its first request, and never repeats one.
   *
   * @param firstAddressIndex which of several addresses it tries first
   */
  @SuppressWarnings("deprecation") // RocketMQ's client names its proxies by the same means.
  ManagedChannel open(Endpoints endpoints, int firstAddressIndex) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(endpoints.getGrpcTarget())
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .executor(workers.callbackExecutor)
            .disableRetry();
    if (settings.sslEnabled()) {
      builder.sslContext(loadTlsContext());
    } else {
      builder.usePlaintext();
    }
    List<InetSocketAddress> numeric = endpoints.toSocketAddresses();
    NameResolver.Factory addresses =
        numeric == null
            ? NameResolverRegistry.getDefaultRegistry().asFactory()
            : new IpAddressResolverFactory(numeric, configuredHostName());
    return builder
        .nameResolverFactory(new RotatingResolverFactory(addresses, firstAddressIndex))
        .build();
  }

  /** The host name in the address, if certificates are verified. */
  private Optional<String> configuredHostName() {
    Endpoints configured = new Endpoints(settings.endpoints());
    return settings.verifiesCertificates() && configured.toSocketAddresses() == null
        ? Optional.of(configured.getAddresses().getFirst().getHost())
        : Optional.empty();
  }

  private SslContext loadTlsContext() {
    try {
      // The JDK's engine, so that the JVM and its settings verify the certificate.
      return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
          .trustManager(authorities.reload())
          .build();
    } catch (SSLException e) {
      throw new TransportException(Verdict.REFUSED, "TLS cannot be set up: " + e.getMessage(), e);
    }
  }
}
