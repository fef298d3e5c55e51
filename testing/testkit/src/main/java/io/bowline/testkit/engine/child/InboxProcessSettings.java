// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The settings of an {@link InboxProcess}.
 *
 * @param openerClassName the class that opens its inbox
 * @param databaseAddress of the database; may contain a password
 * @param effectTable the table of its effects
 * @param firstMessageNumber the number of the first message
 * @param endNumberExclusive the number after the last message
 */
public record InboxProcessSettings(
    String openerClassName,
    String databaseAddress,
    String topic,
    String effectTable,
    int firstMessageNumber,
    int endNumberExclusive)
    implements ChildJvm.Settings {

  @Override
  public void write(DataOutputStream out) throws IOException {
    out.writeUTF(openerClassName);
    out.writeUTF(databaseAddress);
    out.writeUTF(topic);
    out.writeUTF(effectTable);
    out.writeInt(firstMessageNumber);
    out.writeInt(endNumberExclusive);
  }

  static InboxProcessSettings read(DataInputStream in) throws IOException {
    return new InboxProcessSettings(
        in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readInt(), in.readInt());
  }

  /** Describes the settings without the address, which may contain a password. */
  @Override
  public String toString() {
    return openerClassName
        + " with messages "
        + firstMessageNumber
        + " to "
        + endNumberExclusive
        + " of "
        + topic;
  }
}
