// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files of epochs as commits 8379868 and 144c076c wrote them (format version 1). */
final class ReleasedEpochsTest {
  @TempDir private Path folder;

  private void assertFollowed(String source, String file) throws IOException {
    Files.writeString(folder.resolve(file), "19aa3c5e8d01f2");
    EpochFolder epochs = new EpochFolder(folder);
    assertEquals(OptionalLong.of(0x19aa3c5e8d01f2L), epochs.begin(source, 0x1a28a1ceffa4c418L));
    assertEquals(OptionalLong.of(0x1a28a1ceffa4c418L), epochs.begin(source, Long.MAX_VALUE));
  }

  @Test
  void theEpochOfASourceIsFollowed() throws IOException {
    assertFollowed("shop-\u00e4", "73686f702dc3a4");
  }

  @Test
  void theEpochOfASourceWithALongNameIsFollowed() throws IOException {
    assertFollowed("s".repeat(60), "73".repeat(50) + "-4ac2e740");
  }
}
