// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.versionguard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.servers.BrokerServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A process with a version guard in a real database, killed again and again: 3 times, and 50 with
 * {@code -Dbowline.long=true}.
 */
@ParameterizedClass(name = "{0}")
@MethodSource("io.bowline.jdbc.TestDatabases#toBreak")
@ExtendWith(Seed.class)
final class JdbcVersionGuardKillsIT {
  private static final int KILLS = Boolean.getBoolean("bowline.long") ? 50 : 3;
  private static final long SEED = Seed.value();
  private static final List<String> KEYS = List.of("a", "b", "c");

  private final BrokerServer server;
  private final DataSource database;

  JdbcVersionGuardKillsIT(TestDatabases kind) {
    server = kind.server();
    database = kind.pooled();
  }

  @Test
  void eachNumberTakesEffectOnceAndInOrderWhateverTheMomentsOfTheKills(@TempDir Path folder)
      throws Exception {
    Random random = new Random(SEED);
    VersionFixture fixture = new VersionFixture(database);
    Path log = folder.resolve("log");
    int all = KEYS.size() * VersionFixture.upTo(VersionVictim.MESSAGES).length();
    for (int kill = 0; kill < KILLS; kill++) {
      int until = Math.min(all, applied(fixture) + 1 + random.nextInt(Math.max(1, all / KILLS)));
      Process victim = VersionVictim.start(server.address(), fixture, random.nextLong(), log);
      Patience.until(
          "it is as far as that",
          TestDatabases.holds(() -> applied(fixture) >= until || !victim.isAlive()));
      victim.destroyForcibly(); // SIGKILL
      victim.onExit().join();
    }
    Process last = VersionVictim.start(server.address(), fixture, random.nextLong(), log);
    assertEquals(0, last.waitFor(), () -> text(log));
    for (String key : KEYS) {
      assertEquals(
          VersionFixture.upTo(VersionVictim.MESSAGES), fixture.reported(key), "seed " + SEED);
    }
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** How much took effect, in characters. */
  private static int applied(VersionFixture fixture) throws SQLException {
    int applied = 0;
    for (String key : KEYS) {
      applied += fixture.reported(key).length();
    }
    return applied;
  }
}
