// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.engine.child.ChildJvm;
import java.time.Duration;

/** The parent's side of a {@link ServiceProcess}. */
public final class ChildService {
  private final ServiceSettings settings;
  private final ChildJvm jvm;

  private ChildService(ServiceSettings settings, ChildJvm jvm) {
    this.settings = settings;
    this.jvm = jvm;
  }

  /** Starts a service, and returns when its consumers are members of their groups. */
  static ChildService start(ServiceSettings settings) {
    return new ChildService(
        settings, ChildJvm.start(ServiceProcess.class, settings, line -> false));
  }

  /** The name in its effects. */
  String name() {
    return settings.name();
  }

  /** Kills it. Has no effect after its end. */
  void kill() {
    jvm.kill();
  }

  /** Pauses it (SIGSTOP): its connections stay open. */
  void freeze() {
    jvm.pause();
  }

  /** Resumes it (SIGCONT). */
  public void thaw() {
    jvm.resume();
  }

  /**
   * Closes its consumers in order and ends it.
   *
   * @throws AssertionError if it has not ended in order within this time
   */
  void leave(Duration within) {
    jvm.send(ServiceProcess.LEAVE);
    if (!jvm.endsWithin(within.toMillis()) || jvm.status() != 0) {
      throw new AssertionError("It did not end in order within " + within + ": " + this);
    }
    jvm.kill();
  }

  @Override
  public String toString() {
    return settings + " in process " + jvm.pid() + ", which last said:\n" + jvm.said();
  }
}
