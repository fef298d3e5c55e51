// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.BenchmarkWorkerPool;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import io.bowline.testkit.servers.Servers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Claiming and completing a message in the dedupe store, compared with two plain round trips: a SET
 * of the same key if it is missing, and another one when the message is done. All workers share a
 * connection.
 */
final class RedisDedupeScenario implements BenchmarkScenario {
  private static final int WORKERS = 64;
  private static final String BASELINE_LABEL = "two bare SETs";

  private final BenchmarkWorkerPool workers = new BenchmarkWorkerPool(WORKERS);
  private final String runId = UUID.randomUUID().toString();
  private final RedisClient client = RedisClient.create(Servers.redis().address());
  private final StatefulRedisConnection<String, String> connection = client.connect();
  private final RedisAccess access = RedisAccess.of(client);
  private final RedisDedupeStore store =
      RedisDedupeStore.in(access).remembers(Duration.ofMinutes(2));

  @Override
  public String title() {
    return "Dedupe on Redis, one connection, %d at once".formatted(WORKERS);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(
            BASELINE_LABEL, workers.measurementOf(() -> this::sendTwoPlainSets)),
        new NamedContestant<>(
            "Bowline's claim and done",
            BASELINE_LABEL,
            workers.measurementOf(() -> this::claimAndComplete)));
  }

  private void sendTwoPlainSets(long number) {
    String key = "bench:{" + runId + "-" + number + "}";
    SetArgs once = SetArgs.Builder.nx().px(Duration.ofMinutes(1));
    String took = connection.sync().set(key, UUID.randomUUID().toString(), once);
    SetArgs kept = SetArgs.Builder.px(Duration.ofMinutes(2));
    String done = connection.sync().set(key, "done", kept);
    if (!"OK".equals(took) || !"OK".equals(done)) {
      throw new IllegalStateException("Redis answered " + took + " and " + done);
    }
  }

  private void claimAndComplete(long number) {
    DedupeKey message = new DedupeKey("bench.deduct", runId, Long.toString(number));
    if (!(store.claim(message) instanceof DedupeStore.Answer.Mine mine)
        || !store.done(mine.claim())) {
      throw new IllegalStateException(message + " was not ours");
    }
  }

  @Override
  public void close() {
    workers.close();
    access.close();
    connection.close();
    client.shutdown();
  }
}
