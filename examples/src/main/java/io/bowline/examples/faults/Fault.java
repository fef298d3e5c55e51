// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.faults;

import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import java.util.List;

/** Something that can go wrong, and how it ends. */
record Fault(String name, Runnable begin, Runnable end) {
  static Fault kill(String target, Runnable kill, Runnable restart) {
    return new Fault("kill " + target, kill, restart);
  }

  static Fault freeze(String target, Runnable pause, Runnable resume) {
    return new Fault("freeze " + target, pause, resume);
  }

  static List<Fault> killAndFreezeFaults(String name, BrokerServer server) {
    return List.of(
        kill(name, server::kill, server::start), freeze(name, server::pause, server::resume));
  }

  /**
   * The faults of the network link to a server. Lost answers are the harder case, since the client
   * cannot know what the server has done.
   */
  static List<Fault> networkFaults(String target, FaultProxy link) {
    return List.of(
        new Fault(
            "cut the link to " + target,
            () -> {
              link.refuseConnections();
              link.cutAll();
            },
            link::forward),
        new Fault(
            "drop the answers of " + target,
            link::dropAnswers,
            () -> {
              link.refuseConnections();
              link.cutAfterRequests();
              link.forward();
            }));
  }
}
