// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** One relay of Bowline with default settings. */
final class BowlineDrain implements Drain {
  private static final int AT_ONCE = 500;
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final String WAITING = "select 1 from bowline_outbox limit 1";

  private final OutboxFixture fixture;
  private final String topic;
  private final JdbcOutbox outbox;
  private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
  private @Nullable OutboxRelay relay;

  private BowlineDrain(OutboxFixture fixture, String topic, JdbcOutbox outbox) throws Exception {
    this.fixture = fixture;
    this.topic = topic;
    this.outbox = outbox;
    fixture.database.execute("truncate bowline_outbox, bowline_key_sequence");
  }

  static Opener numbered(boolean numbered) {
    return (fixture, topic) -> {
      JdbcOutbox plain = JdbcOutbox.in(fixture.database.source(), topic);
      return new BowlineDrain(fixture, topic, numbered ? plain.keySequences(topic) : plain);
    };
  }

  static Opener of(JdbcOutbox outbox) {
    return (fixture, topic) -> new BowlineDrain(fixture, topic, outbox);
  }

  @Override
  public void fill(int messages) throws Exception {
    for (int from = 0; from < messages; from += AT_ONCE) {
      List<Message> some = new ArrayList<>();
      for (int number = from; number < Math.min(messages, from + AT_ONCE); number++) {
        some.add(Load.message(topic, number));
      }
      outbox.inTransaction(connection -> outbox.append(connection, some));
    }
  }

  @Override
  public void drain(int messages) throws Exception {
    relay = OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).metrics(metrics).start();
    while (metrics.get("bowline.outbox.sent").counter().count() < messages) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
    while (fixture.database.number(WAITING) > 0) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
  }

  @Override
  public void close() {
    if (relay != null) {
      relay.close();
    }
  }
}
