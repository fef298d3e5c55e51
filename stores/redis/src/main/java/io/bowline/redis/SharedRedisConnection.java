// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.async.RedisScriptingAsyncCommands;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A connection that many calls share. After it has been replaced, it stays open until the last of
 * them has ended. Thread-safe.
 */
final class SharedRedisConnection<C extends StatefulConnection<String, byte[]>>
    implements AutoCloseable {
  final C connection;
  private final RedisScriptingAsyncCommands<String, byte[]> scriptCommands;

  /**
   * The number of running calls that use this connection, plus one until the connection is
   * replaced.
   */
  private final AtomicInteger referenceCount = new AtomicInteger(1);

  private volatile long lastAnswerNanos = System.nanoTime();

  SharedRedisConnection(C connection, RedisScriptingAsyncCommands<String, byte[]> scriptCommands) {
    this.connection = connection;
    this.scriptCommands = scriptCommands;
  }

  /**
   * Registers one more call that uses this connection, until {@link #close}. Returns false if the
   * connection has been closed.
   */
  boolean tryAcquire() {
    return referenceCount.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
  }

  List<Object> runScript(LuaScript script, String[] keys, byte[][] values) throws TimeoutException {
    List<Object> answer;
    try {
      answer =
          awaitAnswer(
              scriptCommands.evalsha(script.digest(), ScriptOutputType.MULTI, keys, values));
    } catch (RedisNoScriptException _) {
      answer =
          awaitAnswer(scriptCommands.eval(script.text(), ScriptOutputType.MULTI, keys, values));
    }
    lastAnswerNanos = System.nanoTime();
    return answer;
  }

  /** Whether no answer arrived since this time of {@link System#nanoTime}. */
  boolean isSilentSince(long sinceNanos) {
    return lastAnswerNanos - sinceNanos < 0;
  }

  /** Waits at most {@link RedisAccess#ANSWER_WITHIN}, or the client's own timeout. */
  static <T> T awaitAnswer(Future<T> pendingAnswer) throws TimeoutException {
    try {
      return pendingAnswer.get(RedisAccess.ANSWER_WITHIN.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for its answer", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RedisCommandTimeoutException late) {
        throw new TimeoutException(late.getMessage());
      }
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw new IllegalStateException(String.valueOf(e.getCause()), e);
    } catch (CancellationException e) {
      throw new IllegalStateException("cancelled, because the connection is closed", e);
    } finally {
      if (pendingAnswer instanceof RedisFuture) {
        pendingAnswer.cancel(true); // a command that was not written yet is then never written
      }
    }
  }

  /** Closes the connection although calls may use it, and waits until it is closed. */
  void abort() {
    if (referenceCount.getAndSet(0) > 0) {
      connection.close();
    }
  }

  /** Ends one use of the connection, and closes it after the last one. */
  @Override
  public void close() {
    if (referenceCount.decrementAndGet() == 0) {
      var _ = connection.closeAsync();
    }
  }
}
