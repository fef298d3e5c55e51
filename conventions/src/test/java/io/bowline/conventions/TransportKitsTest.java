// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Flow control is optional in the SPI, but not for the transports of this repository. */
final class TransportKitsTest {
  @Test
  void everyTransportRunsTheWholeKitOfIsolationInTheShortTier() {
    assertAllRun("Isolation");
  }

  @Test
  void everyTransportRunsTheWholeKitOfOutagesInTheShortTier() {
    assertAllRun("Outage");
  }

  private static void assertAllRun(String kit) {
    List<SourceFile> files = Repository.files();
    Set<String> without = new TreeSet<>();
    files.stream()
        .map(SourceFile::module)
        .filter(module -> module.startsWith("transport-"))
        .forEach(without::add);
    assertFalse(without.isEmpty(), "no transport was found");
    files.stream()
        .filter(file -> file.name().matches(".*" + kit + "(IT|Test)[.]java"))
        .filter(file -> file.text().contains(" extends " + kit + "Conformance "))
        .filter(file -> !file.text().contains("impossible()") && !file.text().contains("@Tag"))
        .map(file -> file.name().startsWith("InMemory") ? "transport-memory" : file.module())
        .forEach(without::remove);
    assertEquals(Set.of(), without, "transports without a subclass of " + kit + "Conformance");
  }
}
