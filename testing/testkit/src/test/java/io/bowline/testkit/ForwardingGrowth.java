// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.Optional;

/** A transport whose topics grow as those of another do, for those that do one thing wrong. */
class ForwardingGrowth extends Forwarding implements Growable {
  private final Growable broker;

  ForwardingGrowth(Transport healthy) {
    super(healthy);
    this.broker = healthy.capability(Growable.class).orElseThrow();
  }

  @Override
  public BrokerAdmin admin() {
    return new BrokerAdmin() {
      @Override
      public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
        return healthy.admin().provide(topic, mode);
      }

      @Override
      public Optional<Growable> growable() {
        return capability(Growable.class);
      }
    };
  }

  @Override
  public Duration checkInterval() {
    return broker.checkInterval();
  }

  @Override
  public Duration settleTime() {
    return broker.settleTime();
  }

  @Override
  public Optional<Growth> growth(String topic) {
    return broker.growth(topic);
  }

  @Override
  public void check(String topic, Growth planned) {
    broker.check(topic, planned);
  }

  @Override
  public void advance(String topic, Growth next) {
    broker.advance(topic, next);
  }
}
