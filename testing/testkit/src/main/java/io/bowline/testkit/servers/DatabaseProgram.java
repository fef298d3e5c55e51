// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

/** Starts PostgreSQL for trying things out, prints its address, and runs until it is stopped. */
final class DatabaseProgram {
  private DatabaseProgram() {}

  public static void main(String[] arguments) throws InterruptedException {
    if (arguments.length > 0) {
      System.err.println("database takes no arguments: it starts PostgreSQL");
      System.exit(2);
    }
    BrokerProgram.printAddressAndBlockForever(LocalPostgres.startNew());
  }
}
