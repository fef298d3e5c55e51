// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/** A member of a shop's group that has its own connection, and checks the group often. */
final class OwnCheck implements AutoCloseable {
  final ReliableConsumer member;

  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final Shop shop;
  private final Bowline bowline;
  private final JdbcInbox inbox;

  OwnCheck(Shop shop, String address, UnaryOperator<ConsumerBuilder> settings) {
    this.shop = shop;
    bowline = Bowline.at(address).metrics(meters).connectTimeout(Patience.limit()).connect();
    inbox =
        JdbcInbox.in(shop.receiver.pool, shop.group).reconcileEvery(Duration.ofMillis(200)).open();
    ConsumerBuilder billing =
        bowline.consumer(shop.topic, shop.group).gapStore(JdbcGapStore.in(shop.receiver.pool));
    member = settings.apply(billing).start(Shop.invoicing(inbox));
    shop.awaitRecordOf(shop.group);
  }

  /** NaN if there is no such gauge. */
  double gauge(String name) {
    Gauge gauge = meters.find("bowline.consumer." + name).gauge();
    return gauge == null ? Double.NaN : gauge.value();
  }

  void awaitGauge(String name, int value) {
    Patience.until(name + " is " + value, () -> gauge(name) == value, () -> gauge(name));
  }

  /** Waits until a check that began after this call has judged all that was sent before it. */
  void awaitChecks() {
    for (int run = 0; run < 4; run++) {
      List<String> last = readCheckTime();
      Patience.until("a check completes", () -> !last.equals(readCheckTime()));
    }
  }

  /** Waits for runs that do not count as complete, so that the age of the alert's gauge grows. */
  void awaitLateness() {
    Patience.until(
        "twenty intervals of runs have completed no check",
        () ->
            shop.receiver.count("bowline_inbox_group where check_due_at > checked_at + 4000") == 1);
    Patience.until("the gauge shows it", () -> gauge("reconciled.age") > 3);
  }

  private List<String> readCheckTime() {
    return shop.receiver.run("select coalesce(checked_at, 0) from bowline_inbox_group");
  }

  @Override
  public void close() {
    member.close(Duration.ZERO);
    bowline.close();
    inbox.close();
  }
}
