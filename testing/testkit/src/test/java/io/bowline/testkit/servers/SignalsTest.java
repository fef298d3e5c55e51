// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux shows when a process has stopped")
class SignalsTest {
  @TempDir private Path folder;

  @Test
  void aStoppedProcessDoesNothingUntilItIsResumed() throws Exception {
    Path file = folder.resolve("file");
    String[] writes = {"/bin/sh", "-c", "while :; do echo x >> \"$1\"; done", "writer", "" + file};
    Process writer = new ProcessBuilder(writes).start();
    try {
      Patience.until("it writes", () -> size(file) > 0);
      assertTrue(Signals.stop(writer.pid()));
      long before = size(file);
      assertEquals(0, new ProcessBuilder("/bin/true").start().waitFor(), "others have their turn");
      assertEquals(before, size(file));
      assertTrue(Signals.resume(writer.pid()));
      Patience.until("it writes again", () -> size(file) > before);
    } finally {
      writer.destroyForcibly();
    }
    assertEquals(137, writer.waitFor());
    assertFalse(Signals.stop(writer.pid()));
  }

  private static long size(Path file) {
    try {
      return Files.exists(file) ? Files.size(file) : 0;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
