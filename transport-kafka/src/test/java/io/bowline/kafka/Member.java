// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** A member of a group that accepts nothing by itself, and what it received. */
public final class Member implements AutoCloseable {
  private static final Duration WAIT = Duration.ofMillis(100);

  final List<Loss> losses = new ArrayList<>();
  final Set<Integer> lanes = new HashSet<>();
  public final Subscription subscription;
  private final List<Delivery> deliveries = new ArrayList<>();

  public Member(Transport transport, String topic, String group) {
    subscription = transport.subscribe(new SubscriptionSpec(topic, group, 100), new Listener());
  }

  void pollUntil(BooleanSupplier holds) {
    PlainKafka.await(() -> {
      deliveries.addAll(subscription.poll(10, WAIT));
      return holds.getAsBoolean();
    });
  }

  /** Polls until all of these have arrived; returns everything received so far. */
  public List<String> receive(String... texts) {
    pollUntil(() -> texts().containsAll(List.of(texts)));
    return texts();
  }

  /** Polls until a failure to read that begins with this pattern is reported, and returns it. */
  String failure(String start) {
    String[] last = {""};
    Patience.until(
        "reading fails with " + start,
        () -> {
          deliveries.addAll(subscription.poll(10, WAIT));
          last[0] = subscription.readFailure().orElse("");
          return last[0].matches(start + ".*");
        },
        () -> last[0]);
    return last[0];
  }

  void acceptAll() {
    deliveries.forEach(subscription::accept);
  }

  private List<String> texts() {
    return deliveries.stream().map(delivery -> new String(delivery.body(), UTF_8)).toList();
  }

  /** Each loss as lane, cause and number of messages. */
  List<String> missed() {
    return losses.stream()
        .map(loss -> loss.lane() + " " + loss.cause() + " " + loss.messages())
        .sorted()
        .toList();
  }

  @Override
  public void close() {
    subscription.close();
  }

  private final class Listener implements LaneListener {
    @Override
    public void assigned(Set<Integer> fresh) {
      lanes.addAll(fresh);
    }

    @Override
    public void revoking(Set<Integer> gone) {
      lanes.removeAll(gone);
    }

    @Override
    public void lost(Set<Integer> gone) {
      lanes.removeAll(gone);
    }

    @Override
    public void missed(Loss loss) {
      if (lanes.contains(loss.lane())) { // a test misses a loss that is reported at another time
        losses.add(loss);
      }
    }
  }
}
