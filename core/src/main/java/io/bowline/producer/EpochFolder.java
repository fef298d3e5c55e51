// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.OptionalLong;

/**
 * Stores epochs in a folder, one file for each source, so that they survive crashes and restarts.
 * Several processes may share the folder, but only one producer of a source may be open at a time.
 * Thread-safe.
 */
public final class EpochFolder implements EpochStore {
  private static final int MAX_NAME_LENGTH = 100;

  private final Path folder;

  /**
   * Uses this folder, and creates it if it is missing.
   *
   * @throws UncheckedIOException if it cannot be created
   */
  public EpochFolder(Path folder) {
    this.folder = folder;
    try {
      Files.createDirectories(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Creating the folder " + folder + " for epochs failed: may this process write there?", e);
    }
  }

  @Override
  public synchronized OptionalLong begin(String source, long epoch) {
    String name = toFileName(source);
    try (FileChannel guard = FileChannel.open(folder.resolve(name + ".lock"), CREATE, WRITE);
        var _ = guard.lock()) {
      Path file = folder.resolve(name);
      OptionalLong before = readEpoch(file);
      writeAtomically(file, Long.toHexString(epoch));
      return before;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Storing the epoch of source " + source + " in " + folder + " failed", e);
    }
  }

  /** A valid file name for a source of any characters and length. */
  private static String toFileName(String source) {
    String name = HexFormat.of().formatHex(source.getBytes(UTF_8));
    return name.length() <= MAX_NAME_LENGTH
        ? name
        : name.substring(0, MAX_NAME_LENGTH) + "-" + Integer.toHexString(source.hashCode());
  }

  private static OptionalLong readEpoch(Path file) throws IOException {
    if (!Files.exists(file)) {
      return OptionalLong.empty();
    }
    String text = Files.readString(file, UTF_8).trim();
    try {
      return OptionalLong.of(Long.parseLong(text, 16));
    } catch (NumberFormatException e) {
      throw new IOException(
          file
              + " contains no epoch: delete it; the next producer then starts without a previous"
              + " one",
          e);
    }
  }

  /** Replaces the file atomically, with its content forced to disk. */
  private static void writeAtomically(Path file, String text) throws IOException {
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel out = FileChannel.open(fresh, CREATE, TRUNCATE_EXISTING, WRITE)) {
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(UTF_8));
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
      out.force(true);
    }
    Files.move(fresh, file, ATOMIC_MOVE, REPLACE_EXISTING);
  }
}
