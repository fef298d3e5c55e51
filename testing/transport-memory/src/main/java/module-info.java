// SPDX-License-Identifier: Apache-2.0
/** A broker and stores within one process, for tests. */
module io.bowline.testkit.memory {
  requires transitive io.bowline.core;
  requires org.slf4j;

  exports io.bowline.testkit.memory;

  provides io.bowline.transport.TransportProvider with
      io.bowline.testkit.memory.MemoryTransportProvider;
}
