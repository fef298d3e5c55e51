// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The settings of an {@link InboxProcess}.
 *
 * @param openerClassName the class that opens its inbox
 * @param address of the database; may contain a password
 * @param table the table of its effects
 * @param firstNumber the number of the first message
 * @param endNumber the number after the last message
 */
public record InboxSettings(
    String openerClassName,
    String address,
    String topic,
    String table,
    int firstNumber,
    int endNumber)
    implements ChildJvm.Settings {

  @Override
  public void write(DataOutputStream out) throws IOException {
    out.writeUTF(openerClassName);
    out.writeUTF(address);
    out.writeUTF(topic);
    out.writeUTF(table);
    out.writeInt(firstNumber);
    out.writeInt(endNumber);
  }

  static InboxSettings read(DataInputStream in) throws IOException {
    return new InboxSettings(
        in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readInt(), in.readInt());
  }

  /** Describes the settings without the address, which may contain a password. */
  @Override
  public String toString() {
    return openerClassName + " with messages " + firstNumber + " to " + endNumber + " of " + topic;
  }
}
