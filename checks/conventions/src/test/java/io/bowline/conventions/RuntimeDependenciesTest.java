// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every service ships the libraries of its transport, so a new one must be a decision. */
final class RuntimeDependenciesTest {
  private static final String LIST = "runtime-dependencies.txt";
  private static final Pattern GROUP_AND_ARTIFACT = Pattern.compile("(?m)^ *([\\w.-]+:[\\w.-]+)");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "transport-kafka",
        "transport-rabbitmq",
        "transport-rocketmq",
        "testing/transport-memory"
      })
  void aTransportBringsOnlyTheListedLibraries(String module) throws IOException {
    Path folder = Repository.root().resolve(module);
    List<String> listed = readLibraries(folder.resolve(LIST));
    List<String> resolved = readLibraries(folder.resolve("target").resolve(LIST));

    assertEquals(
        List.of(),
        without(resolved, listed),
        "exclude these, or add them to " + module + "/" + LIST);
    assertEquals(List.of(), without(listed, resolved), "remove these from " + module + "/" + LIST);
  }

  private static List<String> readLibraries(Path file) throws IOException {
    return GROUP_AND_ARTIFACT
        .matcher(Files.readString(file))
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private static List<String> without(List<String> all, List<String> others) {
    return all.stream().filter(library -> !others.contains(library)).toList();
  }
}
