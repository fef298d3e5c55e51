// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.h2.mvstore.DataUtils;
import org.h2.store.fs.FilePath;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The writes with which a durable producer makes its file usable, around H2's opening of it. */
final class FileRecovery {
  private static final Logger log = LoggerFactory.getLogger(FileRecovery.class);

  private FileRecovery() {}

  /**
   * Copies a file whose last commits recovery will erase, since their messages may be readable. It
   * leaves the producer room on the disk, and keeps an earlier copy, so that copies do not pile up.
   */
  static void keepCopy(Path file) {
    Path copy = copyOf(file);
    try {
      if (file.toFile().getUsableSpace() < 2 * Files.size(file)) {
        throw new IOException("The disk has too little room");
      }
      Files.copy(file, copy);
      log.warn(
          "The incomplete file was copied to {}. DurableProducerBuilder.salvageTo may find the"
              + " missing messages there. Delete the copy afterwards",
          copy);
    } catch (IOException failure) {
      log.warn(
          "The incomplete file was not copied to {}, so its missing messages cannot be salvaged:"
              + " {}",
          copy,
          failure.toString());
    }
  }

  /** Where {@link #keepCopy} puts the copy of a file. */
  static Path copyOf(Path file) {
    return Path.of(file.toString().replaceFirst("\\.mv\\.db$", ".incomplete.mv.db"));
  }

  /** Writes bytes, given by position, into a file that H2 has not opened yet. */
  static void write(String prefixedFile, Map<Long, byte[]> writes) throws SQLException {
    if (writes.isEmpty()) {
      return;
    }
    try (FileChannel file = FilePath.get(prefixedFile).open("rw");
        FileLock lock = file.tryLock()) {
      if (lock == null) {
        throw new SQLException("The file is locked", null, H2FileDataSource.FILE_IN_USE_CODE);
      }
      file.force(false); // the header must not reach the disk before the commit that it names
      writes.forEach(
          (position, bytes) -> DataUtils.writeFully(file, position, ByteBuffer.wrap(bytes)));
      file.force(false);
    } catch (IOException | RuntimeException failure) {
      throw new SQLException("Recovery after a crash failed", failure);
    }
  }

  /** The folder of a file, and those above it that get a new entry when H2 creates it. */
  static List<Path> foldersToForce(Path file) {
    List<Path> folders = new ArrayList<>();
    for (Path folder = file.getParent(); folder != null; folder = folder.getParent()) {
      folders.add(folder);
      if (Files.exists(folder)) {
        break;
      }
    }
    return folders;
  }

  /** Forces the names in a folder to disk, without which a power failure can lose a new file. */
  static void forceFolder(Path folder) {
    try (FileChannel entries = FileChannel.open(folder, StandardOpenOption.READ)) {
      entries.force(true);
    } catch (IOException unsupported) { // as on Windows
      log.debug("The folder {} could not be forced to disk", folder, unsupported);
    }
  }
}
