// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The settings of a {@link MemberProcess}. They are sent by standard input, because an address
 * contains a password, and command lines are visible to other users.
 */
public record MemberProcessSettings(
    String address, TransportConfig config, SubscriptionSpec spec, int deliveriesToAccept)
    implements ChildJvm.Settings {

  @Override
  public void write(DataOutputStream out) throws IOException {
    writeConfig(out, address, config);
    out.writeUTF(spec.topic());
    out.writeUTF(spec.group());
    out.writeInt(spec.maxUnsettled());
    out.writeInt(deliveriesToAccept);
  }

  static MemberProcessSettings read(DataInputStream in) throws IOException {
    String address = in.readUTF();
    TransportConfig config = readConfig(in, address);
    SubscriptionSpec spec = new SubscriptionSpec(in.readUTF(), in.readUTF(), in.readInt());
    return new MemberProcessSettings(address, config, spec, in.readInt());
  }

  /** Writes how to connect to a broker, including secrets. */
  public static void writeConfig(DataOutputStream out, String address, TransportConfig config)
      throws IOException {
    out.writeUTF(address);
    out.writeInt(config.properties().size());
    for (Map.Entry<String, String> property : config.properties().entrySet()) {
      out.writeUTF(property.getKey());
      out.writeUTF(property.getValue());
    }
    out.writeLong(config.connectTimeout().toMillis());
    out.writeLong(config.confirmTimeout().toMillis());
  }

  /** Reads what {@link #writeConfig} wrote after the address. */
  public static TransportConfig readConfig(DataInputStream in, String address) throws IOException {
    Map<String, String> properties = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      properties.put(in.readUTF(), in.readUTF());
    }
    Duration connect = Duration.ofMillis(in.readLong());
    Duration confirm = Duration.ofMillis(in.readLong());
    return new TransportConfig(
        BrokerAddress.parse(address), properties, connect, confirm, BrokerEvents.NONE);
  }

  /** Describes the settings without the raw address, which may contain a password. */
  @Override
  public String toString() {
    return "a member of " + spec.group() + " on " + spec.topic() + " at " + config.address();
  }
}
