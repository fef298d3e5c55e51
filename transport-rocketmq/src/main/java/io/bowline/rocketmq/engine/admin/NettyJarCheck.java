// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.engine.LibraryJars;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.Version;
import java.util.Optional;

/** Detects jars of Netty that do not fit together, which RocketMQ reports as a failed connect. */
final class NettyJarCheck {
  private NettyJarCheck() {}

  /** Returns the cause and its cure, if no connection to a name server can be made. */
  static Optional<String> findConflict() {
    try {
      // Each connection begins with this handler.
      var _ = new IdleStateHandler(0, 0, 1);
      return Optional.empty();
    } catch (LinkageError unfit) {
      return Optional.of(
          "The class path mixes versions of Netty: %s does not work with %s (%s). Import io.netty:netty-bom, 4.1.121.Final or later, so that all its jars have one version"
              .formatted(
                  LibraryJars.nameOf(IdleStateHandler.class),
                  LibraryJars.nameOf(Version.class),
                  unfit));
    }
  }
}
