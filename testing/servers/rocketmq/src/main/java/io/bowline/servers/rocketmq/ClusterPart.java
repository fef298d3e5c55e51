// SPDX-License-Identifier: Apache-2.0
package io.bowline.servers.rocketmq;

import org.apache.rocketmq.proxy.ProxyStartup;

/** Runs one more master or a proxy of a cluster, and prints {@code READY} once it serves. */
public final class ClusterPart {
  private ClusterPart() {}

  /** Takes {@code master} and its broker.conf, or {@code proxy} and its rmq-proxy.json. */
  public static void main(String[] args) {
    try {
      Loopback.restrictPortsToLoopback();
      if (args[0].equals("master")) {
        AllInOne.startBrokerAndAwaitRegistration(args[1], null);
      } else {
        ProxyStartup.main(new String[] {"-pc", args[1], "-pm", "cluster"});
      }
      System.out.println("READY");
    } catch (Exception | Error e) {
      // The server's threads would keep a half-started process alive.
      e.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }
}
