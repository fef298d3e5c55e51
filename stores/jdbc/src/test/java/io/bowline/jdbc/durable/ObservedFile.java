// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import io.bowline.jdbc.DurableProducer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.async.FilePathAsync;
import org.jspecify.annotations.Nullable;

/** The real file of a durable producer, whose writes a test can watch, delay or fail. */
final class ObservedFile implements AutoCloseable {
  private static final Map<Path, ObservedFile> BY_NAME = new ConcurrentHashMap<>();

  static {
    FilePath.get("async:"); // initializes this class before its subclass, as H2 does
    FilePath.register(new ObservingFileSystem());
  }

  final Path path;
  volatile WriteListener beforeWrite = (_, _) -> {};
  volatile LongConsumer beforeTruncate = _ -> {};
  volatile @Nullable SimulatedForce insteadOfForce;

  /** Saves two thread switches for each read, in a test that interrupts no thread. */
  volatile boolean isSynchronous;

  interface WriteListener {
    void accept(long position, ByteBuffer bytes) throws IOException;
  }

  interface SimulatedForce {
    void run() throws IOException;
  }

  /** Observes a file that is not open yet, whose name is unique and has no ending. */
  ObservedFile(Path database) {
    path = Path.of(database + ".mv.db");
    BY_NAME.put(path.getFileName(), this);
  }

  /** Stores in a file that is not open after how long H2 reuses the space of a commit. */
  static void setRetention(Path database, Duration retention) throws SQLException {
    try (Connection connection =
        DriverManager.getConnection("jdbc:h2:async:" + database, "sa", "")) {
      setRetention(connection, retention);
    }
  }

  static void setRetention(DurableProducer producer, Duration retention) throws Exception {
    producer.outbox().inTransaction(connection -> setRetention(connection, retention));
  }

  static boolean setRetention(Connection connection, Duration retention) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.execute("set retention_time " + retention.toMillis());
    }
  }

  /** Whether the calling thread is compacting a file. */
  static boolean isCompacting() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".FileCompactor")));
  }

  long size() {
    return path.toFile().length();
  }

  @Override
  public void close() {
    BY_NAME.remove(path.getFileName());
  }

  /** Replaces H2's file system, and leaves the files of other tests alone. */
  public static final class ObservingFileSystem extends FilePathAsync {
    @Override
    public FileChannel open(String mode) throws IOException {
      ObservedFile observed = BY_NAME.get(Path.of(getName()));
      return observed == null
          ? super.open(mode)
          : observed.new Channel(observed.isSynchronous ? getBase().open(mode) : super.open(mode));
    }
  }

  private final class Channel extends FileBaseDefault {
    private final FileChannel real;

    Channel(FileChannel real) {
      this.real = real;
    }

    @Override
    public synchronized int write(ByteBuffer bytes, long position) throws IOException {
      beforeWrite.accept(position, bytes.duplicate());
      return real.write(bytes, position);
    }

    @Override
    public synchronized int read(ByteBuffer bytes, long position) throws IOException {
      return real.read(bytes, position);
    }

    @Override
    public void force(boolean metaData) throws IOException {
      SimulatedForce simulated = insteadOfForce;
      if (simulated == null) {
        real.force(metaData);
      } else {
        simulated.run();
      }
    }

    @Override
    public long size() throws IOException {
      return real.size();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
      return real.tryLock(position, size, shared);
    }

    @Override
    protected void implTruncate(long size) throws IOException {
      beforeTruncate.accept(size);
      real.truncate(size);
    }

    @Override
    protected void implCloseChannel() throws IOException {
      real.close();
    }
  }
}
