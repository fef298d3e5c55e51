// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.testkit.OutboxStoreConformance;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A store that implements no deprecated method passes the kit. */
final class OutboxWithoutDeprecatedMethodsTest extends OutboxStoreConformance {
  private final Map<String, InMemoryOutboxStore> stores = new ConcurrentHashMap<>();

  private InMemoryOutboxStore memoryOf(String name) {
    return stores.computeIfAbsent(name, InMemoryOutboxStore::new);
  }

  private SeekableOutboxStore openWithout(String name, Set<String> omitted) {
    return (SeekableOutboxStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SeekableOutboxStore.class},
            (proxy, method, arguments) -> {
              if (method.isAnnotationPresent(Deprecated.class)
                  || omitted.contains(method.getName())) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
              }
              try {
                return method.invoke(memoryOf(name), arguments);
              } catch (InvocationTargetException failure) {
                throw failure.getTargetException();
              }
            });
  }

  @Override
  protected OutboxStore open(String name) {
    return openWithout(name, Set.of());
  }

  @Override
  protected void append(String name, List<Message> messages) {
    memoryOf(name).append(messages);
  }

  @Test
  void aStoreThatCannotReadOrDeleteIsToldWhatToImplement() {
    SeekableOutboxStore store = openWithout("trades", Set.of("readFrom", "finishMessages"));
    LaneLease lease = new LaneLease(0, "relay", 1);
    LaneSeek seek =
        new LaneSeek(new LaneRead(lease, Map.of(), 0, 1), 1, Set.of(), LaneSeek.Sum.NEVER);
    assertUnsupported(
        "implement SeekableOutboxStore.readFrom", () -> store.readFrom(List.of(seek), 1));
    assertUnsupported(
        "implement finishMessages", () -> store.finishMessages(Map.of(lease, Map.of(1L, "id"))));
  }

  private static void assertUnsupported(String advice, Executable call) {
    String error = assertThrows(UnsupportedOperationException.class, call).toString();
    assertTrue(error.contains(advice), error);
  }
}
