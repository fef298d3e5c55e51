// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.benchmarks.servers.Distance;
import io.bowline.benchmarks.servers.Kafka;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** Connections to the database and the broker of a fixture, each with an added round trip. */
final class Route implements AutoCloseable {
  private final Distance toDatabase;
  private final Distance toBroker;
  final HikariDataSource pool = new HikariDataSource();
  final Bowline bowline;

  /** A connection over the same route that traces its sends. */
  final Bowline traced;

  final String hosts;

  Route(OutboxFixture fixture, Duration roundTrip) throws IOException {
    toDatabase = new Distance(fixture.database.address(), roundTrip);
    toBroker = new Distance(fixture.kafka.address, roundTrip);
    pool.setJdbcUrl(toDatabase.address());
    bowline = connect(false);
    traced = connect(true);
    hosts = Kafka.hosts(toBroker.address());
  }

  /** A further connection to the broker, which the caller closes. */
  Bowline connect(boolean tracing) {
    Bowline.Builder builder = Bowline.at(toBroker.address()).connectTimeout(Patience.connect());
    return (tracing ? builder.observations(Traces.REGISTRY) : builder).connect();
  }

  String brokerAddress() {
    return toBroker.address();
  }

  long databaseRoundTrips() {
    return toDatabase.roundTrips();
  }

  @Override
  public void close() {
    try (toDatabase;
        toBroker;
        pool;
        traced) {
      bowline.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
