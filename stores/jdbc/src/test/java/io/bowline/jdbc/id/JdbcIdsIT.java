// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.id;

import io.bowline.id.BlockIds;
import io.bowline.id.MessageIds;
import io.bowline.id.SnowflakeIds;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.IdsAcrossProcesses;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Ids and numbers of keys of real databases, drawn by several processes. */
@ParameterizedClass(name = "{0}")
@MethodSource("kinds")
final class JdbcIdsIT extends IdsAcrossProcesses {
  private static final Duration LONGEST = Patience.limit();
  private final Kind kind;

  enum Kind {
    LEASES_OF_POSTGRESQL,
    LEASES_OF_MARIADB,
    COUNTER_OF_POSTGRESQL,
    ROWS_OF_MARIADB,
    KEYS_OF_POSTGRESQL,
    KEYS_OF_MARIADB
  }

  /** One of each database, and all in the long tier. */
  static Stream<Kind> kinds() {
    return Boolean.getBoolean("bowline.long")
        ? Stream.of(Kind.values())
        : Stream.of(Kind.LEASES_OF_POSTGRESQL);
  }

  JdbcIdsIT(Kind kind) {
    this.kind = kind;
    JdbcSchema.of(new UrlDataSource(address())).create();
  }

  @Override
  protected Class<? extends Opener> opener() {
    return switch (kind) {
      case LEASES_OF_POSTGRESQL, LEASES_OF_MARIADB -> Leased.class;
      case COUNTER_OF_POSTGRESQL -> Counted.class;
      case ROWS_OF_MARIADB -> Numbered.class;
      case KEYS_OF_POSTGRESQL, KEYS_OF_MARIADB -> OfKeys.class;
    };
  }

  @Override
  protected String address() {
    return switch (kind) {
      case LEASES_OF_POSTGRESQL, COUNTER_OF_POSTGRESQL, KEYS_OF_POSTGRESQL ->
          Servers.postgres().address();
      case LEASES_OF_MARIADB, ROWS_OF_MARIADB, KEYS_OF_MARIADB -> Servers.mariaDb().address();
    };
  }

  /** Few worker ids and short leases, so that each passes through many hands. */
  public static final class Leased implements Opener {
    /** Found by its name. */
    public Leased() {}

    @Override
    public MessageIds open(String address, String name, Clock clock) {
      return SnowflakeIds.leased(JdbcWorkerLeases.in(new UrlDataSource(address), name))
          .prefix("")
          .lease(Duration.ofSeconds(2))
          .coolDown(Duration.ofMillis(500))
          .workers(0, 15)
          .clock(clock)
          .open();
    }
  }

  /** Small blocks, so that many are reserved. */
  public static final class Counted implements Opener {
    /** Found by its name. */
    public Counted() {}

    @Override
    public MessageIds open(String address, String name, Clock clock) {
      return BlockIds.of(JdbcIdBlocks.counter(TestDatabases.pool(address, 2), name))
          .prefix("")
          .blockSize(50)
          .open();
    }
  }

  /** Numbers of few keys, which all processes draw: no key has one twice. */
  public static final class OfKeys implements Opener {
    private static final List<String> KEYS = List.of("a", "b", "c");

    /** Found by its name. */
    public OfKeys() {}

    @Override
    public MessageIds open(String address, String name, Clock clock) {
      KeySequences keys = JdbcKeySequences.in(TestDatabases.pool(address, 2));
      AtomicInteger calls = new AtomicInteger();
      return () -> {
        String key = KEYS.get(Math.floorMod(calls.getAndIncrement(), KEYS.size()));
        return key + keys.next(name, List.of(new SequenceKey("orders", key)), LONGEST);
      };
    }
  }

  /** As the counted ones. */
  public static final class Numbered implements Opener {
    /** Found by its name. */
    public Numbered() {}

    @Override
    public MessageIds open(String address, String name, Clock clock) {
      return BlockIds.of(JdbcIdBlocks.autoIncrement(TestDatabases.pool(address, 2)))
          .prefix("")
          .blockSize(50)
          .open();
    }
  }
}
