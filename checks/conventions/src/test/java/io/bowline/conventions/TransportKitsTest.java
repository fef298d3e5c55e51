// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Flow control and start positions are optional in the SPI, but not for the transports of this
 * repository.
 */
final class TransportKitsTest {
  @Test
  void everyTransportRunsTheWholeKitOfIsolationInTheShortTier() {
    assertAllRun("Isolation");
  }

  @Test
  void everyTransportRunsTheWholeKitOfOutagesInTheShortTier() {
    assertAllRun("Outage");
  }

  /** The kit skips its tests of start positions for a transport without the capability. */
  @Test
  void everyTransportStartsGroups() {
    List<SourceFile> files = Repository.files();
    Set<String> without = transports(files);
    files.stream()
        .filter(file -> file.name().endsWith("Transport.java"))
        .filter(file -> file.text().contains(", GroupStarting"))
        .map(SourceFile::module)
        .forEach(without::remove);
    assertEquals(Set.of(), without, "transports without GroupStarting");
  }

  private static Set<String> transports(List<SourceFile> files) {
    Set<String> found = new TreeSet<>();
    files.stream()
        .map(SourceFile::module)
        .filter(module -> module.startsWith("transport-"))
        .forEach(found::add);
    assertFalse(found.isEmpty(), "no transport was found");
    return found;
  }

  private static void assertAllRun(String kit) {
    List<SourceFile> files = Repository.files();
    Set<String> without = transports(files);
    files.stream()
        .filter(file -> file.name().matches(".*" + kit + "(IT|Test)[.]java"))
        .filter(file -> file.text().contains(" extends " + kit + "Conformance "))
        .filter(file -> !file.text().contains("impossible()") && !file.text().contains("@Tag"))
        .map(
            file -> file.name().startsWith("InMemory") ? "testing/transport-memory" : file.module())
        .forEach(without::remove);
    assertEquals(Set.of(), without, "transports without a subclass of " + kit + "Conformance");
  }
}
