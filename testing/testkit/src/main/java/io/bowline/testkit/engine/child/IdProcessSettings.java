// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The settings of an {@link IdProcess}.
 *
 * @param openerClassName the class that opens its ids
 * @param storeAddress of the store; may contain a password
 * @param sharedGeneratorName the shared name in the store
 * @param clockSkewMillis by how much its clock is ahead
 * @param outputFile the file for its ids
 * @param maxIds how many ids it creates
 */
public record IdProcessSettings(
    String openerClassName,
    String storeAddress,
    String sharedGeneratorName,
    long clockSkewMillis,
    Path outputFile,
    long maxIds)
    implements ChildJvm.Settings {

  @Override
  public void write(DataOutputStream out) throws IOException {
    out.writeUTF(openerClassName);
    out.writeUTF(storeAddress);
    out.writeUTF(sharedGeneratorName);
    out.writeLong(clockSkewMillis);
    out.writeUTF(outputFile.toString());
    out.writeLong(maxIds);
  }

  static IdProcessSettings read(DataInputStream in) throws IOException {
    return new IdProcessSettings(
        in.readUTF(),
        in.readUTF(),
        in.readUTF(),
        in.readLong(),
        Path.of(in.readUTF()),
        in.readLong());
  }

  /** Describes the settings without the address, which may contain a password. */
  @Override
  public String toString() {
    return openerClassName
        + " of "
        + sharedGeneratorName
        + ", clock ahead by "
        + clockSkewMillis
        + " ms, to "
        + outputFile;
  }
}
