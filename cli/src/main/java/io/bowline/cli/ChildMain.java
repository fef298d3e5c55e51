// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import java.io.DataInputStream;
import java.io.IOException;

/**
 * The entry point of a child process that another command has started. Its arguments come by
 * standard input, since they may contain secrets.
 */
final class ChildMain {
  private ChildMain() {}

  public static void main(String[] none) throws IOException {
    DataInputStream in = new DataInputStream(System.in);
    String[] args = new String[in.readInt()];
    for (int at = 0; at < args.length; at++) {
      args[at] = in.readUTF();
    }
    Main.main(args);
  }
}
