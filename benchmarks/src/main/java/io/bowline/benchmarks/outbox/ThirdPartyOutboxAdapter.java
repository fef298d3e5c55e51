// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.IsolatedModuleLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;

/**
 * Calls the outbox of another library by reflection, since it is in a module with its own class
 * loader.
 */
final class ThirdPartyOutboxAdapter implements OutboxUnderTest {
  private final IsolatedModuleLoader module;
  private final Object outbox;

  private ThirdPartyOutboxAdapter(IsolatedModuleLoader module, Object outbox) {
    this.module = module;
    this.outbox = outbox;
  }

  static Opener of(String outboxClassName) {
    return (fixture, topic) -> {
      IsolatedModuleLoader module = new IsolatedModuleLoader("outboxes");
      Map<String, String> settings =
          Map.of(
              "hosts",
              fixture.kafka.bootstrapServers,
              "topic",
              topic,
              "database",
              fixture.database.address());
      Class<?> type = module.load("io.bowline.benchmarks.outboxes." + outboxClassName);
      return new ThirdPartyOutboxAdapter(
          module,
          module.callWithContextClassLoader(
              () -> type.getConstructor(Map.class).newInstance(settings)));
    };
  }

  @Override
  public void fill(int messages) throws Exception {
    invokeOnOutbox("fill", messages);
  }

  @Override
  public void drain(int messages) throws Exception {
    invokeOnOutbox("drain", messages);
  }

  private void invokeOnOutbox(String method, int messages) throws Exception {
    try {
      module.callWithContextClassLoader(
          () -> outbox.getClass().getMethod(method, int.class).invoke(outbox, messages));
    } catch (InvocationTargetException failure) {
      throw new IllegalStateException(method + " of " + outbox + " failed", failure.getCause());
    }
  }

  @Override
  public void close() {
    try (module) {
      ((AutoCloseable) outbox).close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (Exception failure) {
      throw new IllegalStateException(outbox + " did not close", failure);
    }
  }
}
