// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import io.bowline.retry.SteadyClock;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/** A store in memory whose clock the test moves, and whose calls it counts and disturbs. */
public final class TroubledRetryStore implements RetryStore {
  private final AtomicLong nanos = new AtomicLong();
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();

  /** For the test itself: its calls are neither counted nor disturbed. */
  public final RetryStore intact =
      new InMemoryRetryStore(new SteadyClock(Instant.EPOCH, nanos::get));

  /** Gets the name and the arguments of each call before it is made. */
  public volatile BiConsumer<String, List<Object>> before = (method, arguments) -> {};

  /** Gets them after it was made. */
  public volatile BiConsumer<String, List<Object>> after = (method, arguments) -> {};

  public void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  public long calls(String method) {
    return calls.stream().filter(method::equals).count();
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
            (proxy, method, given) -> {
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
