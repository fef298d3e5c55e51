// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerAddress;
import java.util.Properties;
import java.util.UUID;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Who looks at a single broker, and changes its settings while it runs, by RocketMQ's own tools.
 */
public final class Operator implements AutoCloseable {
  /** Their client as it is: its methods take the {@link #master}. */
  public final DefaultMQAdminExt tools;

  /** The broker's own address. */
  public final String master;

  public Operator(String address) {
    this(address, new DefaultMQAdminExt(Patience.limit().toMillis()));
  }

  /** For a broker with access control. */
  Operator(String address, String user, String password) {
    this(
        address,
        new DefaultMQAdminExt(
            new AclClientRPCHook(new SessionCredentials(user, password)),
            Patience.limit().toMillis()));
  }

  private Operator(String address, DefaultMQAdminExt tools) {
    this.tools = tools;
    tools.setNamesrvAddr(BrokerAddress.parse(address).query().get("namesrv"));
    tools.setInstanceName("operator-" + UUID.randomUUID()); // or it shares what the last one closes
    try {
      tools.start();
      master =
          tools.examineBrokerClusterInfo().getBrokerAddrTable().values().stream()
              .map(RocketBrokerLookup::requireMaster)
              .findFirst()
              .orElseThrow();
    } catch (Exception e) {
      close();
      throw new IllegalStateException("Looking for the broker of " + address, e);
    }
  }

  public String setting(String name) throws Exception {
    return tools.getBrokerConfig(master).getProperty(name);
  }

  public void set(String name, String value) throws Exception {
    Properties changed = new Properties();
    changed.setProperty(name, value);
    tools.updateBrokerConfig(master, changed);
  }

  /** Takes seconds, and is not awaited. */
  @Override
  public void close() {
    Thread closing = new Thread(tools::shutdown, "closing-the-tools");
    closing.setDaemon(true);
    closing.start();
  }
}
