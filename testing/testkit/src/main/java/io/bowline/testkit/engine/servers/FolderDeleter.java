// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Deletes folders; unlike {@link ServerWorkspace}, it can be loaded while the JVM ends. */
public final class FolderDeleter {
  private FolderDeleter() {}

  /** Deletes a folder with its contents, if it exists. */
  public static void delete(Path folder) {
    try (Stream<Path> content = Files.walk(folder)) {
      for (Path each : content.sorted(Comparator.reverseOrder()).toList()) {
        // Only File deletes a read-only file on Windows, and only Files reports a reason.
        if (!each.toFile().delete()) {
          Files.deleteIfExists(each);
        }
      }
    } catch (NoSuchFileException _) {
      // The folder is already gone, so there is nothing to delete.
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot remove the folder " + folder, e);
    }
  }
}
