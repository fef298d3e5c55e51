// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.OtherMember;
import io.bowline.testkit.Patience;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;

/**
 * The in-memory transport from the jar of the last release without capabilities, on today's core.
 */
final class ReleasedTransport implements BrokerFixture {
  private static final String COMMIT = "f7f4959";
  private static final String PACKAGE = "io.bowline.testkit.memory.";

  private final ClassLoader loader;
  private final TransportProvider provider;

  ReleasedTransport() {
    Assumptions.assumeFalse(ReleasedJars.ONLY_LAST, "this transport is of an earlier release");
    try {
      Path jar =
          ReleasedJars.given().stream()
              .filter(jars -> jars.commit().equals(COMMIT))
              .findFirst()
              .orElseThrow()
              .of("transport-memory");
      ClassLoader withoutTodays =
          new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve)
                throws ClassNotFoundException {
              if (name.startsWith(PACKAGE)) {
                throw new ClassNotFoundException(name);
              }
              return super.loadClass(name, resolve);
            }
          };
      loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, withoutTodays);
      provider =
          loader
              .loadClass(PACKAGE + "MemoryTransportProvider")
              .asSubclass(TransportProvider.class)
              .getConstructor()
              .newInstance();
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private void call(String broker, String method) {
    try {
      Class<?> type = loader.loadClass(PACKAGE + "InMemoryBroker");
      type.getMethod(method).invoke(type.getMethod("named", String.class).invoke(null, broker));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public Transport connect(TransportConfig config) {
    return provider.open(config);
  }

  @Override
  public TransportConfig config() {
    return Patience.config("memory://released");
  }

  @Override
  public TransportConfig nowhere() {
    call("nowhere", "kill");
    return Patience.config("memory://nowhere");
  }

  @Override
  public OtherMember startMember(SubscriptionSpec spec, int accepts) {
    return Assumptions.abort("No other process can reach this broker");
  }

  @Override
  public boolean breakable() {
    return true;
  }

  @Override
  public void kill() {
    call("released", "kill");
  }

  @Override
  public void start() {
    call("released", "start");
  }

  @Override
  public void pause() {
    call("released", "pause");
  }

  @Override
  public void resume() {
    call("released", "resume");
  }
}
