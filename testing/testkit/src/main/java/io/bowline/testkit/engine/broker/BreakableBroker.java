// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.testkit.BrokerFixture;

/** A broker for faults, which can end any of them. */
public final class BreakableBroker {
  private final BrokerFixture fixture;
  private Runnable healing = () -> {};

  BreakableBroker(BrokerFixture fixture) {
    this.fixture = fixture;
  }

  public void kill() {
    healing = fixture::start;
    fixture.kill();
  }

  public void pause() {
    healing = fixture::resume;
    fixture.pause();
  }

  /** Starts or resumes it, as necessary. */
  public void heal() {
    healing.run();
    healing = () -> {};
  }
}
