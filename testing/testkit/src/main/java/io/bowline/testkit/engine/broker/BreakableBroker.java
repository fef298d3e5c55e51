// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.testkit.BrokerFixture;

/** A broker that a test can kill or pause, and heal afterwards. */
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

  /** Restarts a killed broker, or resumes a paused one. */
  public void heal() {
    healing.run();
    healing = () -> {};
  }
}
