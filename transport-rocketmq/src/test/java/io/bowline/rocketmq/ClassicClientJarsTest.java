// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** The exclusions of this module's POM also apply to an application's own classic client. */
final class ClassicClientJarsTest {
  /** A class of a library, as a class file names it. */
  private static final Pattern CLASS =
      Pattern.compile("(?<!java/n)(?:com|io|org)(?:/[a-z]\\w*)+/[A-Z]\\w*");

  @Test
  void allClassesThatTheClassicClientNamesArePresent() throws IOException {
    Set<String> named = new TreeSet<>();
    try (ZipFile jar = new ZipFile(jars("rocketmq-client").getFirst())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        // The hooks for OpenTracing have an optional dependency.
        if (entry.getName().matches("(?!.*OpenTracing).*\\.class")) {
          try (InputStream in = jar.getInputStream(entry)) {
            String code = new String(in.readAllBytes(), ISO_8859_1);
            CLASS.matcher(code).results().map(MatchResult::group).forEach(named::add);
          }
        }
      }
    }
    assertTrue(named.contains("org/apache/commons/collections/CollectionUtils"), named::toString);

    named.removeIf(name -> getClass().getResource("/" + name + ".class") != null);

    assertEquals(Set.of(), named, "Remove the exclusions of their jars from the POM");
  }

  @Test
  void theAclJarComesWithoutTheProtocolClassesThatBreakTheNewClient() {
    assertEquals(1, jars("rocketmq-acl").size());
    assertEquals(List.of(), jars("rocketmq-proto"));
  }

  private static List<File> jars(String artifact) {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(File::new)
        .filter(file -> file.getName().matches(artifact + "-\\d.*\\.jar"))
        .toList();
  }
}
