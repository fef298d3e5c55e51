// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The settings of an {@link InboxProcess}.
 *
 * @param opener the class that opens its inbox
 * @param address of the database; may contain a password
 * @param table the table of its effects
 * @param first the number of the first message
 * @param end the number after the last message
 */
public record InboxSettings(
    String opener, String address, String topic, String table, int first, int end)
    implements ChildJvm.Settings {

  @Override
  public void write(DataOutputStream out) throws IOException {
    out.writeUTF(opener);
    out.writeUTF(address);
    out.writeUTF(topic);
    out.writeUTF(table);
    out.writeInt(first);
    out.writeInt(end);
  }

  static InboxSettings read(DataInputStream in) throws IOException {
    return new InboxSettings(
        in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readInt(), in.readInt());
  }

  /** Describes the settings without the address, which may contain a password. */
  @Override
  public String toString() {
    return opener + " with messages " + first + " to " + end + " of " + topic;
  }
}
