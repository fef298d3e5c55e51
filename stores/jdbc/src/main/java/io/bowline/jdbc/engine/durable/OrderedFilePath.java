// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;

/**
 * A file system for H2 whose writes reach the disk in the order that H2's recovery needs: a
 * commit's content, then its last block, then the file's header. H2 takes a commit for whole if it
 * finds its first and last block, and a disk writes blocks in any order unless it is forced between
 * them.
 *
 * <p>H2 creates an instance for each path, by reflection. Thread-safe.
 */
public final class OrderedFilePath extends FilePathWrapper {
  static final int BLOCK_BYTES = 4_096;

  private static final String SCHEME = "bowline-ordered";

  /** The real paths of the files whose writes are left to the operating system for now. */
  private static final Set<String> UNORDERED_FILES = ConcurrentHashMap.newKeySet();

  public OrderedFilePath() {}

  /** Registers this file system, and returns the prefix of its paths. */
  public static String register() {
    FilePath.register(new OrderedFilePath());
    return SCHEME + ":";
  }

  /**
   * Stops forcing the writes to a file.
   *
   * @return what resumes it
   */
  static Runnable suspendOrdering(String prefixedFile) {
    String realPath = FilePath.get(prefixedFile).toRealPath().toString();
    UNORDERED_FILES.add(realPath);
    return () -> UNORDERED_FILES.remove(realPath);
  }

  @Override
  public String getScheme() {
    return SCHEME;
  }

  @Override
  public FileChannel open(String mode) throws IOException {
    return new OrderedChannel(toRealPath().toString(), getBase().open(mode));
  }

  private static final class OrderedChannel extends FileBaseDefault {
    private final String realPath;
    private final FileChannel file;

    /** True at first, since a killed process may have left writes with the operating system. */
    private boolean hasUnforcedWrites = true;

    OrderedChannel(String realPath, FileChannel file) {
      this.realPath = realPath;
      this.file = file;
    }

    /** H2 writes a whole commit, or at position 0 the header, and calls again for what remains. */
    @Override
    public synchronized int write(ByteBuffer bytes, long position) throws IOException {
      if (UNORDERED_FILES.contains(realPath)) {
        hasUnforcedWrites = true;
        return file.write(bytes, position);
      }
      force(false);
      ByteBuffer part = bytes.slice();
      if (position > 0 && part.remaining() > BLOCK_BYTES) {
        part.limit(part.remaining() - BLOCK_BYTES);
      }
      hasUnforcedWrites = true;
      int written = file.write(part, position);
      bytes.position(bytes.position() + written);
      force(false);
      return written;
    }

    @Override
    public synchronized void force(boolean metaData) throws IOException {
      if (hasUnforcedWrites) {
        file.force(metaData);
        hasUnforcedWrites = false;
      }
    }

    @Override
    protected synchronized void implTruncate(long size) throws IOException {
      hasUnforcedWrites = true;
      file.truncate(size);
    }

    @Override
    public synchronized int read(ByteBuffer bytes, long position) throws IOException {
      return file.read(bytes, position);
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
      return file.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
      file.close();
    }
  }
}
