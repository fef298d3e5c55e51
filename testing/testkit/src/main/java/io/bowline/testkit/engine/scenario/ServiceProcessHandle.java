// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.engine.child.ChildJvm;

/**
 * The test's handle on a consuming service that runs in a child JVM, as a {@link ServiceProcess}.
 *
 * @param name the name under which the service writes to the journal of effects
 */
public record ServiceProcessHandle(String name, ChildJvm jvm) {
  /** Starts a service, and returns when its consumers are members of their groups. */
  static ServiceProcessHandle start(ServiceProcessSettings settings) {
    return new ServiceProcessHandle(
        settings.name(), ChildJvm.start(ServiceProcess.class, settings));
  }
}
