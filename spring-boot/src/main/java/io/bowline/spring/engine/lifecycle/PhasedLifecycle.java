// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import org.springframework.context.SmartLifecycle;

/** A bean that Spring starts and stops in one of the {@link LifecyclePhases}. Thread-safe. */
abstract class PhasedLifecycle implements SmartLifecycle {
  private final int phase;
  private volatile boolean running;

  PhasedLifecycle(int phase) {
    this.phase = phase;
  }

  abstract void onStart();

  void onStop() {}

  @Override
  public void start() {
    running = true;
    onStart();
  }

  @Override
  public void stop() {
    running = false;
    onStop();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public int getPhase() {
    return phase;
  }
}
