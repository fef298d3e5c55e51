// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.rocketmq.shaded.io.grpc.Attributes;
import org.apache.rocketmq.shaded.io.grpc.EquivalentAddressGroup;
import org.apache.rocketmq.shaded.io.grpc.NameResolver;

/**
 * Proxies that are known by IP address. The certificate of each must contain its address, or else
 * the host name that the user configured: in local mode, routes name that same proxy by its IP
 * address. gRPC verifies one name for each connection, so it gets each address once for each name.
 */
final class IpAddressResolverFactory extends NameResolver.Factory {
  private final List<InetSocketAddress> addresses;
  private final Optional<String> configuredHostName;

  IpAddressResolverFactory(List<InetSocketAddress> addresses, Optional<String> configuredHostName) {
    this.addresses = List.copyOf(addresses);
    this.configuredHostName = configuredHostName;
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new NameResolver() {
      @Override
      public String getServiceAuthority() {
        return formatAuthority(addresses.getFirst().getHostString(), addresses.getFirst());
      }

      @Override
      public void start(Listener2 listener) {
        listener.onResult(
            ResolutionResult.newBuilder()
                .setAddresses(
                    addresses.stream()
                        .flatMap(IpAddressResolverFactory.this::toAddressGroups)
                        .toList())
                .build());
      }

      @Override
      public void shutdown() {
        // A fixed list of addresses has nothing to shut down.
      }
    };
  }

  private Stream<EquivalentAddressGroup> toAddressGroups(InetSocketAddress address) {
    return Stream.concat(Stream.of(address.getHostString()), configuredHostName.stream())
        .map(host -> toAddressGroup(host, address));
  }

  private static EquivalentAddressGroup toAddressGroup(String host, InetSocketAddress address) {
    return new EquivalentAddressGroup(
        address,
        Attributes.newBuilder()
            .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, formatAuthority(host, address))
            .build());
  }

  private static String formatAuthority(String host, InetSocketAddress address) {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }

  @Override
  public String getDefaultScheme() {
    return "numeric";
  }
}
