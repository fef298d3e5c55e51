// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.engine.ReleasedBuild;
import java.io.IOException;
import java.io.InputStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs a relay or a member on the classes of the last release, in this JVM. */
final class LastRelease {
  private static @Nullable ClassLoader classes;

  private LastRelease() {}

  static AutoCloseable startRelay(TwoTeams teams) throws Exception {
    return (AutoCloseable) call("startRelay", teams.logins.shop(), teams.shopTables);
  }

  /** Adds the ids of messages to the set of handled ones, and the text of each gap to the other. */
  static AutoCloseable startMember(TwoTeams teams, String topic, Set<String> gaps)
      throws Exception {
    List<String> names = List.of(topic, teams.group, teams.topic + "-dead");
    return (AutoCloseable)
        call(
            "startMember", teams.logins.billing(), teams.billingTables, names, teams.handled, gaps);
  }

  /** The topics among which a listener's pattern chooses. */
  static List<String> listTopics(String address) throws Exception {
    return Stream.of((String[]) call("listTopics", address)).toList();
  }

  private static Object call(String name, Object... arguments) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(classes());
    try {
      return Stream.of(classes().loadClass(Service.class.getName()).getMethods())
          .filter(method -> method.getName().equals(name))
          .findFirst()
          .orElseThrow()
          .invoke(null, arguments);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static synchronized ClassLoader classes() throws MalformedURLException {
    if (classes == null) {
      List<URL> urls = new ArrayList<>();
      for (Path jar : ReleasedBuild.listJars()) {
        urls.add(jar.toUri().toURL());
      }
      classes = new ReleasedClasses(urls.toArray(URL[]::new));
    }
    return classes;
  }

  /** Takes Bowline from the released jars, and shares the libraries of this test. */
  private static final class ReleasedClasses extends URLClassLoader {
    ReleasedClasses(URL[] jars) {
      super(jars, LastRelease.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith("io.bowline.")) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
          return loaded;
        }
        return name.startsWith(LastRelease.class.getName()) ? defineAgain(name) : findClass(name);
      }
    }

    private Class<?> defineAgain(String name) throws ClassNotFoundException {
      try (InputStream file = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
        byte[] code = Objects.requireNonNull(file, name).readAllBytes();
        return defineClass(name, code, 0, code.length);
      } catch (IOException failure) {
        throw new ClassNotFoundException(name, failure);
      }
    }

    @Override
    public @Nullable URL getResource(String name) {
      return name.contains("bowline") ? findResource(name) : super.getResource(name);
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
      return name.contains("bowline") ? findResources(name) : super.getResources(name);
    }
  }

  /** It calls only what both versions have, and exchanges only types of the JDK. */
  public static final class Service {
    private Service() {}

    private static Bowline connect(String address) {
      return Bowline.at(address).connectTimeout(Duration.ofMinutes(1)).connect();
    }

    public static AutoCloseable startRelay(String address, DataSource tables) {
      Bowline bowline = connect(address);
      OutboxRelay relay =
          OutboxRelay.of(JdbcOutbox.in(tables, "shop"), bowline.producer("shop")).start();
      return () -> {
        relay.close();
        bowline.close();
      };
    }

    public static AutoCloseable startMember(
        String address,
        DataSource tables,
        List<String> names,
        Set<String> handled,
        Set<String> gaps) {
      Bowline bowline = connect(address);
      JdbcInbox inbox = JdbcInbox.in(tables, names.get(1)).open();
      var _ =
          bowline
              .consumer(names.get(0), names.get(1))
              .deadLetters(names.get(2))
              .onGap(gap -> gaps.add(gap.toString()))
              .start(
                  inbox.handler((order, _) -> {
                    handled.add(order.id());
                    if (order.id().startsWith("bad")) {
                      throw new Unprocessable("a bug");
                    }
                  }));
      return () -> {
        bowline.close();
        inbox.close();
      };
    }

    public static String[] listTopics(String address) {
      try (Bowline bowline = connect(address)) {
        return bowline.admin().topics().toArray(String[]::new);
      }
    }
  }
}
