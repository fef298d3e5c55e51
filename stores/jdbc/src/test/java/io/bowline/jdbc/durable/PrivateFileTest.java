// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.DurableProducer;
import io.bowline.message.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Who can read the messages in the file of a durable producer. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "It tests POSIX file modes")
final class PrivateFileTest {
  @TempDir private Path folder;

  @Test
  void aNewFileIsForItsOwnerAlone() throws IOException {
    storeMessage(folder.resolve("new/outbox"));
    assertEquals("rw-------", modeOf(folder.resolve("new/outbox.mv.db")));
  }

  @Test
  void anExistingFileAndItsCopyAreTightened() throws IOException {
    storeMessage(folder.resolve("outbox"));
    Path file = folder.resolve("outbox.mv.db");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
    Path copy = Files.copy(file, folder.resolve("outbox.incomplete.mv.db"));

    storeMessage(folder.resolve("outbox"));

    assertEquals("rw-------", modeOf(file));
    assertEquals("rw-------", modeOf(copy));
  }

  private static void storeMessage(Path path) {
    try (DurableProducer producer =
        DurableProducer.at(path, "shop")
            .open(() -> {
              throw new IllegalStateException("the broker is away");
            })) {
      producer.send(Message.to("orders").text("a card number"));
    }
  }

  private static String modeOf(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }
}
