// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.rocketmq.shaded.io.grpc.EquivalentAddressGroup;
import org.apache.rocketmq.shaded.io.grpc.NameResolver;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Lets each new channel begin with another address of a list or a host name. gRPC alone always
 * takes the first one that accepts a connection, even if the proxy there does not work.
 */
final class RotatingResolverFactory extends NameResolver.Factory {
  private final NameResolver.Factory delegate;
  private final int firstAddressIndex;

  RotatingResolverFactory(NameResolver.Factory delegate, int firstAddressIndex) {
    this.delegate = delegate;
    this.firstAddressIndex = firstAddressIndex;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    NameResolver resolver = delegate.newNameResolver(target, args);
    return resolver == null ? null : new RotatingNameResolver(resolver);
  }

  @Override
  public String getDefaultScheme() {
    return delegate.getDefaultScheme();
  }

  private final class RotatingNameResolver extends NameResolver {
    private final NameResolver resolver;

    RotatingNameResolver(NameResolver resolver) {
      this.resolver = resolver;
    }

    @Override
    public String getServiceAuthority() {
      return resolver.getServiceAuthority();
    }

    @Override
    public void start(Listener2 listener) {
      resolver.start(
          new Listener2() {
            @Override
            public void onResult(ResolutionResult result) {
              List<EquivalentAddressGroup> addresses = new ArrayList<>(result.getAddresses());
              Collections.rotate(addresses, -firstAddressIndex);
              listener.onResult(result.toBuilder().setAddresses(addresses).build());
            }

            @Override
            public void onError(Status error) {
              listener.onError(error);
            }
          });
    }

    @Override
    public void refresh() {
      resolver.refresh();
    }

    @Override
    public void shutdown() {
      resolver.shutdown();
    }
  }
}
