// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The connection to the broker, which may be unreachable when the console starts. Thread-safe. */
final class LazyBrokerConnection implements AutoCloseable {
  final AsyncQueryCache queryCache;

  private final Supplier<Bowline> connector;
  private volatile @Nullable Bowline connection;

  LazyBrokerConnection(String name, Supplier<Bowline> connector) {
    this.queryCache = new AsyncQueryCache(name);
    this.connector = connector;
  }

  /** Returns the connection to the broker, and connects first if there is none. */
  synchronized Bowline getOrConnect() {
    Bowline bowline = connection;
    if (bowline == null) {
      bowline = connector.get();
      connection = bowline;
    }
    return bowline;
  }

  BrokerAdmin admin() {
    return getOrConnect().admin();
  }

  /**
   * Whether a failure is the refusal of a single query, and so does not mean that the broker is
   * unreachable.
   */
  static boolean isRefusal(Throwable failure) {
    return failure instanceof IllegalArgumentException
        || (failure instanceof TransportException broker && broker.verdict() == Verdict.REFUSED);
  }

  @Override
  public void close() {
    queryCache.close();
    Optional.ofNullable(connection).ifPresent(Bowline::close);
  }
}
