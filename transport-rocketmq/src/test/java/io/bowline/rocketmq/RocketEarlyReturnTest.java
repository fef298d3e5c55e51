// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which batches a member keeps when it stops fetching. It decides on all at once, so the return of
 * one batch shows that it has decided on the other.
 */
final class RocketEarlyReturnTest {
  private static final String KEPT = "0 1 30000 999 0 broker-a 0 0 4711";
  private static final String RETURNED = "0 1 30000 999 0 broker-a 1 0 4712";
  private static final int DELIVERY_LIMIT = 2_000;

  @ParameterizedTest
  @ValueSource(ints = {16, 999})
  void aBatchWithFewDeliveriesLeftIsKept(int deliveriesLeft) throws IOException {
    try (FakeProxy fake = new FakeProxy();
        Transport transport = connect(fake, "60m");
        Subscription member = subscribe(transport)) {
      fake.countsDeliveries(DELIVERY_LIMIT - deliveriesLeft);
      Delivery nearItsLimit = receive(fake, member, KEPT);
      fake.countsDeliveries(DELIVERY_LIMIT - 1_000);

      suspendUntilAnotherBatchIsReturned(fake, member);

      assertTrue(member.accept(nearItsLimit));
    }
  }

  @Test
  void aBatchIsKeptWhileItsRenewalIsInFlight() throws IOException {
    try (FakeProxy fake = new FakeProxy();
        Transport transport = connect(fake, "15s");
        Subscription member = subscribe(transport)) {
      fake.holdsRenewalsOf(KEPT);
      Delivery renewing = receive(fake, member, KEPT);
      pollUntil(member, "its renewal is in flight", () -> fake.wasAskedToRenew(KEPT));

      suspendUntilAnotherBatchIsReturned(fake, member);

      assertTrue(member.accept(renewing));
    }
  }

  private static Transport connect(FakeProxy fake, String invisibleTime) {
    fake.limitsDeliveries(DELIVERY_LIMIT);
    String address =
        "rocketmq://127.0.0.1:%s?namesrv=none&receivers=1&invisible=%s"
            .formatted(fake.port(), invisibleTime);
    return new RocketTransportProvider().open(Patience.config(address));
  }

  private static Subscription subscribe(Transport transport) {
    return transport.subscribe(new SubscriptionSpec("topic", "group", 10), Reading.ANY_LANE);
  }

  private static Delivery receive(FakeProxy fake, Subscription member, String handle) {
    fake.deliversOnce(List.of(handle));
    List<Delivery> got = new ArrayList<>();
    Patience.until("a message arrives", () -> got.addAll(member.poll(1, Duration.ofMillis(20))));
    return got.getFirst();
  }

  private static void suspendUntilAnotherBatchIsReturned(FakeProxy fake, Subscription member) {
    Delivery other = receive(fake, member, RETURNED);
    member.capability(LanePausing.class).orElseThrow().suspendFetching(Set.of(other.lane()));
    pollUntil(member, "the other batch is returned", () -> fake.wasAskedToReturn(RETURNED));
    assertFalse(member.accept(other));
  }

  private static void pollUntil(Subscription member, String what, BooleanSupplier condition) {
    Patience.until(
        what,
        () -> {
          assertEquals(List.of(), member.poll(1, Duration.ofMillis(20)));
          return condition.getAsBoolean();
        });
  }
}
