// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The connection to the broker, which may be away when the console starts. Thread-safe. */
final class Broker implements AutoCloseable {
  final Backend backend;

  private final Supplier<Bowline> connect;
  private volatile @Nullable Bowline connected;

  Broker(String name, Supplier<Bowline> connect) {
    this.backend = new Backend(name);
    this.connect = connect;
  }

  /** Returns the connection to the broker, and connects first if there is none. */
  synchronized Bowline bowline() {
    Bowline bowline = connected;
    if (bowline == null) {
      bowline = connect.get();
      connected = bowline;
    }
    return bowline;
  }

  BrokerAdmin admin() {
    return bowline().admin();
  }

  /** Whether the broker has answered, and so a failure concerns only one question. */
  static boolean isRefusal(Throwable failure) {
    return failure instanceof IllegalArgumentException
        || (failure instanceof TransportException broker && broker.verdict() == Verdict.REFUSED);
  }

  @Override
  public void close() {
    backend.close();
    Optional.ofNullable(connected).ifPresent(Bowline::close);
  }
}
