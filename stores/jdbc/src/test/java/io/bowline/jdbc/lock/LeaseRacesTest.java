// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** An owner uses its expired lease just after another process has read that it is expired. */
final class LeaseRacesTest {
  private final DataSource database = TestDatabases.h2();

  LeaseRacesTest() {
    JdbcSchema.of(database).create();
  }

  @Test
  void aWorkerIdThatIsRenewedMeanwhileIsNotTaken() {
    WorkerRange one = new WorkerRange(0, 0);
    LeaseTerms early = new LeaseTerms(Duration.ofHours(1), Duration.ZERO, 10, 20);
    LeaseTerms late = new LeaseTerms(Duration.ofHours(1), Duration.ZERO, 30, 40);
    JdbcWorkerLeases owner = JdbcWorkerLeases.in(database, "shop");
    WorkerLease lease = owner.take(one, "owner", early).orElseThrow();
    run("update bowline_worker_lease set free_at = 1");

    DataSource slow = beforeUpdates(() -> assertTrue(owner.renew(lease, late)));

    assertEquals(Optional.empty(), JdbcWorkerLeases.in(slow, "shop").take(one, "other", late));
  }

  @Test
  void aMessageThatIsDoneMeanwhileIsNotClaimed() {
    DedupeKey message = new DedupeKey("orders", "billing", "m1");
    JdbcDedupeStore owner = JdbcDedupeStore.in(database);
    Answer.Mine mine = assertInstanceOf(Answer.Mine.class, owner.claim(message));
    run("update bowline_dedupe set until_at = 1");

    DataSource slow = beforeUpdates(() -> assertTrue(owner.done(mine.claim())));

    assertInstanceOf(Answer.Done.class, JdbcDedupeStore.in(slow).claim(message));
  }

  private void run(String sql) {
    new JdbcTransactionRunner(database).run("A test", transaction -> transaction.update(sql));
  }

  private DataSource beforeUpdates(Runnable other) {
    return watched(DataSource.class, database, other);
  }

  private static <T> T watched(Class<T> type, T real, Runnable other) {
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("prepareStatement")
              && arguments[0].toString().startsWith("update")) {
            other.run();
          }
          Object result = method.invoke(real, arguments);
          return result instanceof Connection opened
              ? watched(Connection.class, opened, other)
              : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
