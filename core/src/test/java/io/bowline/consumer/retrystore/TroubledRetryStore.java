// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Await;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A store in memory whose clock the test moves, and whose calls it counts and disturbs. */
public final class TroubledRetryStore implements RetryStore {
  private final AtomicLong nanos = new AtomicLong();
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();

  /** For the test itself: its calls are neither counted nor disturbed. */
  public final RetryStore intact =
      new InMemoryRetryStore(new SteadyClock(Instant.EPOCH, nanos::get));

  /** Gets the name and the arguments of each call before it is made. */
  public volatile BiConsumer<String, List<Object>> before = (_, _) -> {};

  /** Gets them after it was made. */
  public volatile BiConsumer<String, List<Object>> after = (_, _) -> {};

  public void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  public long calls(String method) {
    return calls.stream().filter(method::equals).count();
  }

  /** Waits until this method of the store has been called so many more times. */
  public void awaitMoreCalls(String method, int count) {
    long target = calls(method) + count;
    Await.until(method + " is called " + count + " more times", () -> calls(method) >= target);
  }

  /** From now on, each call throws this and changes nothing. */
  public void failAllCalls(RuntimeException failure) {
    before =
        (_, _) -> {
          throw failure;
        };
  }

  /** From now on, this runs before each call of the method. */
  public void runBefore(String method, Runnable action) {
    before = onlyFor(method, action);
  }

  /** From now on, this runs after each call of the method has taken effect. */
  public void runAfter(String method, Runnable action) {
    after = onlyFor(method, action);
  }

  private static BiConsumer<String, List<Object>> onlyFor(String method, Runnable action) {
    return (called, _) -> {
      if (called.equals(method)) {
        action.run();
      }
    };
  }

  /** From now on, a write fails if it has a message with such a text. */
  public void refuseToStore(Predicate<String> isRefused) {
    before =
        (method, arguments) -> {
          if (method.equals("append") && textsOf((List<?>) arguments.get(2)).anyMatch(isRefused)) {
            throw new IllegalArgumentException("too large");
          }
        };
  }

  private static Stream<String> textsOf(List<?> appends) {
    return appends.stream()
        .flatMap(append -> ((Append) append).messages().stream())
        .map(message -> new String(message.body(), StandardCharsets.UTF_8));
  }

  /** Ends all disturbances. */
  public void repair() {
    before = (_, _) -> {};
    after = before;
  }

  @Override
  public StoredKeys keys(String topic, String group) {
    return watched(StoredKeys.class, intact.keys(topic, group));
  }

  @Override
  public RetryQueues queues(String topic, String group) {
    return watched(RetryQueues.class, intact.queues(topic, group));
  }

  @Override
  public Set<String> groups(String topic) {
    return intact.groups(topic);
  }

  private <T> T watched(Class<T> type, T real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, given) -> {
              List<Object> arguments = given == null ? List.of() : List.of(given);
              calls.add(method.getName());
              before.accept(method.getName(), arguments);
              try {
                Object result = method.invoke(real, given);
                after.accept(method.getName(), arguments);
                return result;
              } catch (InvocationTargetException failure) {
                throw failure.getCause();
              }
            }));
  }
}
