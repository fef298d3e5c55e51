// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** Connections to the database and the broker of a fixture, each with an added round trip. */
final class DelayedConnections implements AutoCloseable {
  private final LatencyProxy databaseProxy;
  private final LatencyProxy brokerProxy;
  final HikariDataSource pool = new HikariDataSource();
  final Bowline bowline;
  final String bootstrapServers;

  DelayedConnections(OutboxFixture fixture, Duration roundTrip) throws IOException {
    databaseProxy = new LatencyProxy(fixture.database.address(), roundTrip);
    brokerProxy = new LatencyProxy(fixture.kafka.address, roundTrip);
    pool.setJdbcUrl(databaseProxy.address());
    bowline = connect();
    bootstrapServers = KafkaBenchmarkBroker.bootstrapServers(brokerProxy.address());
  }

  /** A further connection to the broker, which the caller closes. */
  Bowline connect() {
    return Patience.connect(brokerProxy.address());
  }

  long databaseRoundTrips() {
    return databaseProxy.roundTrips();
  }

  @Override
  public void close() {
    try (databaseProxy;
        brokerProxy;
        pool) {
      bowline.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
