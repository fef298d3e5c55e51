// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.versionguard;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Received;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/**
 * A process to which all messages of a fixture come, twice and in no order, and which ends once all
 * took effect; or is killed before.
 */
final class VersionVictim {
  /**
   * How many messages each of the keys a, b and c has. In random order the transactions grow with
   * the square: some 500 for 20 messages and 4,000 for 60, each on a connection of its own.
   */
  static final int MESSAGES = 20;

  private VersionVictim() {}

  static Process start(String database, VersionFixture fixture, long seed, Path log)
      throws IOException {
    String[] arguments = {database, fixture.topic, fixture.table, Long.toString(seed)};
    return new ProcessBuilder(
            JavaCommand.of(VersionVictim.class, arguments).maxHeap("192m").toList())
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start();
  }

  public static void main(String[] arguments) throws Exception {
    try (HikariDataSource database = TestDatabases.pool(arguments[0], 2)) {
      VersionFixture fixture = new VersionFixture(database, arguments[1], arguments[2]);
      Handler handler = JdbcVersionGuard.in(database, "billing").open().handler(fixture::apply);
      deliver(handler, fixture, new Random(Long.parseLong(arguments[3])));
    }
  }

  /** Each message twice; what is out of turn is redelivered. */
  static void deliver(Handler handler, VersionFixture fixture, Random random) throws Exception {
    List<Received> all = new ArrayList<>();
    for (String key : List.of("a", "b", "c")) {
      for (int number = 1; number <= MESSAGES; number++) {
        all.add(fixture.message(key, number));
        all.add(fixture.message(key, number));
      }
    }
    Collections.shuffle(all, random);
    Deque<Received> open = new ArrayDeque<>(all);
    while (!open.isEmpty()) {
      Received message = open.remove();
      try {
        handler.handle(message);
      } catch (OutOfTurn _) {
        open.add(message);
      }
    }
  }
}
