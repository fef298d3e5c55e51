// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TransportProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The jars are compiled here, so that their classes are not on the class path of the test. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it cannot delete a jar that a JVM has loaded")
final class ExtraJarLoaderTest {
  private static final String TRANSPORT =
      """
      import io.bowline.transport.*;
      public class Extra implements TransportProvider {
        public String scheme() { return "extra"; }
        public Transport open(TransportConfig config) {
          return Transports.open(TransportConfig.of(BrokerAddress.parse("memory://extra-jars")));
        }
      }
      """;

  private static final String DRIVER =
      """
      import java.sql.*;
      public class Extra extends org.h2.Driver {
        public boolean acceptsURL(String url) { return url.startsWith("jdbc:extra:"); }
        public Connection connect(String url, java.util.Properties login) throws SQLException {
          throw new SQLException("the extra driver was asked by " + login.get("user"));
        }
      }
      """;

  private final Path folder;

  ExtraJarLoaderTest(@TempDir Path folder) {
    this.folder = folder;
  }

  @Test
  void aTransportIsLoadedFromANamedJar() throws IOException {
    Shell.Result result =
        run(jar(TransportProvider.class, "Extra", TRANSPORT), "ensure", "extra://here", "orders");
    assertEquals(0, result.status(), result::toString);
    assertEquals(List.of(), InMemoryBroker.named("extra-jars").stored("orders"));
    assertEquals(2, Shell.run("ensure", "extra://here", "orders").status());
  }

  @Test
  void aDriverIsLoadedFromAFolderOfJars() throws IOException {
    jar(Driver.class, "Extra", DRIVER);
    Shell.Result result =
        run(folder, "outbox", "list", "jdbc:extra:shop", "shop", "--store-user=anna");
    assertTrue(result.err().contains("the extra driver was asked by anna"), result::toString);
  }

  @Test
  void anUnusableEntryIsNamed() throws IOException {
    assertRefused(folder, "has no jar");
    assertRefused(folder.resolve("absent.jar"), "absent.jar");
    assertRefused(Files.writeString(folder.resolve("text.jar"), "no jar"), "text.jar");
    assertRefused(jar(Driver.class, "NoSuchDriver", DRIVER), "NoSuchDriver");
  }

  private static void assertRefused(Path entry, String named) {
    Shell.Result result = run(entry, "ensure", "memory://unusable-jars", "orders");
    assertEquals(2, result.status(), result::toString);
    assertTrue(result.err().contains(named), result::toString);
  }

  private static Shell.Result run(Path entry, String... words) {
    return new Shell().environment("BOWLINE_CLASSPATH", entry.toString()).execute(words);
  }

  private Path jar(Class<?> service, String provider, String source) throws IOException {
    String file = Files.writeString(folder.resolve("Extra.java"), source).toString();
    String classPath = System.getProperty("java.class.path");
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, "-proc:none", "-cp", classPath, file));
    Path jar = folder.resolve("extra.jar");
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new JarEntry("Extra.class"));
      Files.copy(folder.resolve("Extra.class"), out);
      out.putNextEntry(new JarEntry("META-INF/services/" + service.getName()));
      out.write(provider.getBytes(StandardCharsets.UTF_8));
    }
    return jar;
  }
}
