// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.engine.child.ChildJvm;

/**
 * The parent's side of a {@link ServiceProcess}.
 *
 * @param name the name in its effects
 */
public record ChildService(String name, ChildJvm jvm) {
  /** Starts a service, and returns when its consumers are members of their groups. */
  static ChildService start(ServiceSettings settings) {
    return new ChildService(settings.name(), ChildJvm.start(ServiceProcess.class, settings));
  }
}
