// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps other users of the machine out of a file with messages. Without POSIX permissions, as on
 * Windows, a file has the rights of its folder.
 */
final class PrivateFiles {
  private static final Logger log = LoggerFactory.getLogger(PrivateFiles.class);
  private static final Set<PosixFilePermission> OWNER_ONLY = Set.of(OWNER_READ, OWNER_WRITE);

  private PrivateFiles() {}

  /** Creates an empty file, which nobody else can open before its first message either. */
  static void createIfAbsent(Path file) {
    try {
      Files.createDirectories(file.getParent());
      Files.createFile(file, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    } catch (IOException | UnsupportedOperationException _) {
      // H2 opens or creates it next, and reports why that fails.
    }
  }

  /** Takes all rights but the owner's from a file, if it exists. */
  static void tighten(Path file) {
    if (!Files.isRegularFile(file)) {
      return;
    }
    try {
      Set<PosixFilePermission> rights = EnumSet.noneOf(PosixFilePermission.class);
      rights.addAll(Files.getPosixFilePermissions(file));
      if (rights.retainAll(OWNER_ONLY)) {
        Files.setPosixFilePermissions(file, rights);
      }
    } catch (UnsupportedOperationException _) {
      // The folder decides.
    } catch (IOException refused) {
      log.warn(
          "Other users may be able to read the messages in {}, since its mode cannot be changed:"
              + " {}. Make this process's user its owner",
          file,
          refused.toString());
    }
  }
}
