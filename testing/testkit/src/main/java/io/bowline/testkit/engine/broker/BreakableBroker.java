// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.testkit.BrokerFixture;

/** A broker that a test can kill or pause, and heal afterwards. */
public final class BreakableBroker {
  private final BrokerFixture fixture;
  private Runnable healAction = () -> {};

  BreakableBroker(BrokerFixture fixture) {
    this.fixture = fixture;
  }

  public void kill() {
    healAction = fixture::start;
    fixture.kill();
  }

  public void pause() {
    healAction = fixture::resume;
    fixture.pause();
  }

  /** Restarts a killed broker, or resumes a paused one. */
  public void heal() {
    healAction.run();
    healAction = () -> {};
  }
}
