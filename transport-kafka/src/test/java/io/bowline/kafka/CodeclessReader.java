// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.Patience;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.util.Map;

/**
 * Reads "a" and "b" of a topic whose lanes 1 and 2 cannot be read, and prints why. A program, to
 * run without the native library of a codec.
 */
final class CodeclessReader {
  private CodeclessReader() {}

  /** The arguments are address, group protocol and topic. */
  public static void main(String[] arguments) {
    var config = Patience.config(arguments[0]).properties(Map.of("group.protocol", arguments[1]));
    try (Transport transport = Transports.open(config);
        Member member = new Member(transport, arguments[2], arguments[2] + "-g")) {
      member.receive("a", "b");
      System.out.println("FAILURE " + member.failure("(lanes 1, 2|lane 1: .*; lane 2): "));
    }
  }
}
