// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.child.MemberProcessSettings;
import io.bowline.transport.TransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings of a {@link ServiceProcess}.
 *
 * @param name the name under which the service writes to the journal
 * @param journal the file to which it adds its effects
 * @param consumedTopics the topics it consumes, each with its first group
 * @param gapStorePort the port of the {@link GapStoreServer} with its progress; 0 without
 */
record ServiceProcessSettings(
    String address,
    TransportConfig config,
    String name,
    Path journal,
    List<TopicAndGroups> consumedTopics,
    ConsumerTuning tuning,
    int gapStorePort)
    implements ChildJvm.Settings {

  /** The speed of a service: how long each message takes, and how many it processes at once. */
  record ConsumerTuning(int concurrency, Duration handlerTime, int maxInMemory, int maxSpan) {}

  @Override
  public void write(DataOutputStream out) throws IOException {
    MemberProcessSettings.writeConfig(out, address, config);
    out.writeUTF(name);
    out.writeUTF(journal.toString());
    out.writeInt(consumedTopics.size());
    for (TopicAndGroups place : consumedTopics) {
      out.writeUTF(place.topic());
      out.writeUTF(place.group());
    }
    out.writeInt(tuning.concurrency);
    out.writeLong(tuning.handlerTime.toNanos());
    out.writeInt(tuning.maxInMemory);
    out.writeInt(tuning.maxSpan);
    out.writeInt(gapStorePort);
  }

  static ServiceProcessSettings read(DataInputStream in) throws IOException {
    String address = in.readUTF();
    TransportConfig config = MemberProcessSettings.readConfig(in, address);
    String name = in.readUTF();
    Path journal = Path.of(in.readUTF());
    List<TopicAndGroups> places = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      places.add(new TopicAndGroups(in.readUTF(), List.of(in.readUTF())));
    }
    ConsumerTuning pace =
        new ConsumerTuning(
            in.readInt(), Duration.ofNanos(in.readLong()), in.readInt(), in.readInt());
    return new ServiceProcessSettings(address, config, name, journal, places, pace, in.readInt());
  }

  /** Describes the settings without the raw address, which may contain a password. */
  @Override
  public String toString() {
    return "service " + name + " of " + consumedTopics + " at " + config.address();
  }
}
