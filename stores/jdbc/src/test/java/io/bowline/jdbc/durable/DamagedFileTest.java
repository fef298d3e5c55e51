// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.durable.FileDamageDetector;
import io.bowline.jdbc.released.ReleasedTables;
import io.bowline.message.Message;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/**
 * Files of a durable producer that were damaged while no process had them. They are stored samples,
 * because H2 does not mark a file as closed while assertions are enabled.
 */
final class DamagedFileTest {
  private static final int BLOCK = 4_096;

  /** The two blocks at the start of a file have its header. */
  private static final int HEADER = 2 * BLOCK;

  /** The samples with and without the mark of a file that was closed. */
  private static final int CLOSED = 1;

  private static final int NOT_CLOSED = 3;

  @TempDir private Path folder;

  private static byte[] sample(int version) throws IOException {
    return read("/released/" + ReleasedTables.durableFile(version) + ".mv.db");
  }

  private static byte[] read(String name) throws IOException {
    try (InputStream in = DamagedFileTest.class.getResourceAsStream(name)) {
      return Objects.requireNonNull(in, name).readAllBytes();
    }
  }

  private Path file() {
    return folder.resolve("shop.mv.db");
  }

  private long pendingIn(byte[] content) throws IOException {
    Files.write(file(), content);
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("shop"), "shop").open(DamagedFileTest::noBroker)) {
      return producer.pending().rows();
    }
  }

  private static Bowline noBroker() {
    throw new IllegalStateException("The broker is away");
  }

  private void assertDamaged(JdbcStoreException refusal) {
    String said = String.valueOf(refusal.getMessage());
    assertTrue(said.contains(file() + " is damaged"), said);
    assertFalse(said.contains("disk"), said);
  }

  @Test
  void aFileThatWasCutShortIsRefusedAndStaysAsItIs() throws IOException {
    byte[] whole = sample(CLOSED);
    for (int length = BLOCK; length < whole.length; length += BLOCK) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertDamaged(assertThrows(JdbcStoreException.class, () -> pendingIn(cut), "at " + length));
      assertArrayEquals(cut, Files.readAllBytes(file()));
    }
    assertEquals(5, pendingIn(whole));
  }

  @Test
  void onlyASkippedCheckIsLoggedAsAWarning() throws IOException {
    try (Warnings warnings = new Warnings(DurableProducer.class)) {
      String skipped = file() + " could not be checked";
      assertEquals(5, pendingIn(sample(CLOSED)));
      assertFalse(warnings.contain(skipped));
      try (FileChannel ofOtherProgram = FileChannel.open(file(), StandardOpenOption.WRITE)) {
        ofOtherProgram.lock(Long.MAX_VALUE - 1, 1, false);
        assertThrows(JdbcStoreException.class, () -> pendingIn(sample(CLOSED)));
      }
      assertTrue(warnings.contain(skipped));
    }
  }

  /** In the opposite order, the check deadlocks with a thread that connects to H2. */
  @Test
  void theCheckInitializesTheFileSystemsOfH2BeforeItsStore() throws Exception {
    Files.write(file(), sample(CLOSED));
    URL[] code =
        Stream.of(FileDamageDetector.class, org.h2.Driver.class, Bowline.class, Logger.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    List<String> loaded = new CopyOnWriteArrayList<>();
    try (URLClassLoader fresh =
        new URLClassLoader(code, ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            loaded.add(name);
            return super.findClass(name);
          }
        }) {
      Method read =
          fresh
              .loadClass(FileDamageDetector.class.getName())
              .getDeclaredMethod("inspect", Path.class);
      read.setAccessible(true);
      read.invoke(null, file());
    }
    // Only the initializer of FilePath loads the first of these.
    List<String> expected = List.of("org.h2.store.fs.mem.FilePathMem", "org.h2.mvstore.MVStore");
    assertEquals(expected, loaded.stream().filter(expected::contains).toList());
  }

  @Test
  void aFileWithAnErasedBlockHasAllItsMessagesOrIsRefused() throws IOException {
    assertEachErasedBlockIsHarmlessOrRefused(sample(CLOSED), 5);
  }

  /** In this sample, tables have blocks of their own. H2 2.6 skips a table that it cannot read. */
  @Test
  void anUnreadableTableIsNotTakenForAnEmptyOne() throws IOException {
    assertEachErasedBlockIsHarmlessOrRefused(read("/durable-after-traffic.mv.db"), 19);
  }

  /** Block 17 of this sample has the list of tables, and the commit before it has no messages. */
  @Test
  void salvagingFailsInsteadOfReportingThatNothingWaited() throws IOException {
    byte[] erased = read("/durable-after-traffic.mv.db");
    Arrays.fill(erased, 17 * BLOCK, 18 * BLOCK, (byte) 0);
    assertDamaged(assertThrows(JdbcStoreException.class, () -> pendingIn(erased)));

    DurableProducerBuilder shop = DurableProducer.at(folder.resolve("shop"), "shop");
    String failure =
        assertThrows(JdbcStoreException.class, () -> shop.salvageTo(folder.resolve("salvaged")))
            .toString();

    assertTrue(failure.contains("Its last commits are unreadable"), failure);
  }

  /** A tool has left DB_CLOSE_DELAY=-1 in this sample, which keeps a database open. */
  @Test
  void neitherTheCheckNorTheProducerLeavesAFileOpen() throws IOException {
    Files.write(file(), read("/durable-with-close-delay.mv.db"));
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("shop"), "shop").open(DamagedFileTest::noBroker)) {
      producer.send(Message.to("orders").key("k").text("one more"));
      assertEquals(20, producer.pending().rows());
    }
    try (FileChannel channel = FileChannel.open(file(), StandardOpenOption.WRITE)) {
      assertNotNull(channel.tryLock());
    }
  }

  private void assertEachErasedBlockIsHarmlessOrRefused(byte[] whole, long messages)
      throws IOException {
    assertEquals(messages, pendingIn(whole));
    int refused = 0;
    for (int at = HEADER; at < whole.length; at += BLOCK) {
      byte[] erased = whole.clone();
      Arrays.fill(erased, at, at + BLOCK, (byte) 0);
      try {
        assertEquals(messages, pendingIn(erased), "at " + at);
      } catch (JdbcStoreException refusal) {
        assertDamaged(refusal);
        refused++;
      }
    }
    assertTrue(refused > 0);
  }

  /** A power failure can leave such files too, and the service must start after one. */
  @Test
  void anIncompleteFileThatWasNotClosedIsReportedAndOpened() throws IOException {
    try (Warnings warnings = new Warnings(DurableProducer.class)) {
      assertEquals(5, pendingIn(sample(NOT_CLOSED)));
      assertFalse(warnings.contain(file().toString()));
      assertEquals(0, pendingIn(Arrays.copyOf(sample(NOT_CLOSED), HEADER)));
      assertTrue(warnings.contain(file() + " is incomplete"));
      assertEquals(0, pendingIn(new byte[0]));
      assertTrue(warnings.contain(file() + " is empty"));
    }
  }

  /** H2 writes the header of a file only now and then, so it may not know the last commits. */
  @Test
  void commitsThatAreMissingAfterAKillAreReportedThoughTheHeaderIsOlder() throws IOException {
    byte[] killed;
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("first"), "shop").open(DamagedFileTest::noBroker)) {
      for (int i = 0; i < 5; i++) {
        producer.send(Message.to("orders").key("k").text("m" + i));
      }
      killed = Files.readAllBytes(folder.resolve("first.mv.db"));
    }
    try (Warnings warnings = new Warnings(DurableProducer.class)) {
      assertEquals(5, pendingIn(killed));
      assertFalse(warnings.contain(file().toString()));
    }
    int reported = 0;
    // Nothing shows that the file had a last block.
    for (int at = HEADER; at < killed.length - BLOCK; at += 3 * BLOCK) {
      byte[] erased = killed.clone();
      Arrays.fill(erased, at, at + BLOCK, (byte) 0);
      try (Warnings warnings = new Warnings(DurableProducer.class)) {
        if (pendingIn(erased) < 5) {
          assertTrue(warnings.contain(file() + " is incomplete"), "at " + at);
          reported++;
        }
      } catch (JdbcStoreException refusal) {
        assertDamaged(refusal);
      }
    }
    assertTrue(reported > 0);
  }
}
