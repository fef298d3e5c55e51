// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static io.bowline.jdbc.durable.ObservedFile.setRetention;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.durable.DurableWriter;
import io.bowline.jdbc.engine.durable.H2FileDataSource;
import io.bowline.jdbc.released.ReleasedFileTest;
import io.bowline.jdbc.released.ReleasedTablesWriter;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a durable producer writes its file: shared commits, compaction, crashes and a full disk. */
final class DurableFileTest {
  private static final String TOPIC = ReleasedTablesWriter.TOPIC;
  private static final String NO_SPACE = "No space left on device";
  private static final int MIB = 1 << 20;

  private final InMemoryBroker broker = InMemoryBroker.named("file-" + UUID.randomUUID());
  private final List<String> accepted = new CopyOnWriteArrayList<>();
  private final Path database;
  private final ObservedFile file;

  DurableFileTest(@TempDir Path folder) {
    database = folder.resolve("shop-" + UUID.randomUUID());
    file = new ObservedFile(database);
    try (Bowline bowline = connect()) {
      bowline.admin().ensure(TopicSpec.of(TOPIC));
    }
  }

  @AfterEach
  void close() {
    file.close();
  }

  private Bowline connect() {
    return Bowline.connect(broker.address());
  }

  private DurableProducer openInOutage() {
    return openInOutage(true);
  }

  private DurableProducer openInOutage(boolean forced) {
    return DurableProducer.at(database, "shop")
        .forced(forced)
        .open(() -> {
          throw new IllegalStateException("The broker is away");
        });
  }

  private static Message message(String key) {
    return Message.to(TOPIC).key(key).text("%-200s".formatted(UUID.randomUUID()));
  }

  private void sendWithNewKey(DurableProducer producer) {
    accepted.add(producer.send(message("order-" + accepted.size())));
  }

  private void growFile(DurableProducer producer, int bytes) throws Exception {
    setRetention(producer, Duration.ofHours(1));
    while (file.size() < bytes) {
      sendWithNewKey(producer);
    }
  }

  private void sendUntilFileHasShrunk(DurableProducer producer) {
    Patience.until(
        "the file has shrunk",
        () -> {
          sendWithNewKey(producer);
          return file.size() < 2 * MIB;
        },
        file::size);
  }

  private void checkThatExactlyTheAcceptedArrive() {
    try (DurableProducer producer = DurableProducer.at(database, "shop").open(this::connect)) {
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertEquals(
        accepted.stream().sorted().toList(),
        broker.stored(TOPIC).stream().map(Outgoing::messageId).sorted().toList());
  }

  @Test
  void theOpenFileShrinksAndKeepsWhatWaits() throws Exception {
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 4 * MIB);
      setRetention(producer, Duration.ZERO);
      sendUntilFileHasShrunk(producer);
    }
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  @Tag("long")
  void theFileOfAnIdleProducerShrinks() throws Exception {
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 4 * MIB);
      setRetention(producer, Duration.ZERO);
      Patience.until("the file has shrunk", () -> file.size() < 2 * MIB, file::size);
    }
    checkThatExactlyTheAcceptedArrive();
  }

  @ParameterizedTest(name = "forced {0}")
  @ValueSource(booleans = {true, false})
  void aBacklogClosesWithFewFsyncsAndShrinksAfterTheNextOpen(boolean forced) throws Exception {
    AtomicInteger forces = new AtomicInteger();
    // The writer compacts once a second, for as long as this thread takes to reach the close.
    file.insteadOfForce =
        () -> {
          if (!Thread.currentThread().getName().startsWith("bowline-durable-writer")) {
            forces.incrementAndGet();
          }
        };
    try (DurableProducer producer = openInOutage(forced)) {
      growFile(producer, 8 * MIB);
      forces.set(0);
    }
    assertTrue(forces.get() <= 20, forces + " fsyncs for " + accepted.size() + " messages");
    try (DurableProducer producer = openInOutage()) {
      setRetention(producer, Duration.ZERO);
      Patience.until(
          "the file has shrunk",
          () -> {
            sendWithNewKey(producer);
            return file.size() < 4 * MIB;
          },
          file::size);
    }
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  void runsThatAreTooShortForACompactionReuseTheSpaceOfEarlierOnes() throws Exception {
    List<Long> sizes = new ArrayList<>();
    for (int run = 0; run < 5; run++) {
      try (DurableProducer producer = openInOutage()) {
        setRetention(producer, Duration.ofHours(1));
        for (int i = 0; i < 50; i++) {
          sendWithNewKey(producer);
        }
      }
      sizes.add(file.size());
    }
    assertTrue(sizes.get(4) - sizes.get(1) < sizes.get(0), sizes::toString);
    checkThatExactlyTheAcceptedArrive();
  }

  @ParameterizedTest(name = "forced {0}")
  @ValueSource(booleans = {true, false})
  void shortRunsShrinkTheFileOfASentBacklog(boolean forced) throws Exception {
    AtomicInteger forces = new AtomicInteger();
    file.insteadOfForce = forces::incrementAndGet;
    try (DurableProducer producer = openInOutage(forced)) {
      growFile(producer, 16 * MIB);
    }
    checkThatExactlyTheAcceptedArrive();
    for (int run = 0; run < 8; run++) {
      try (DurableProducer producer = openInOutage(forced)) {
        setRetention(producer, Duration.ZERO);
        sendWithNewKey(producer);
        forces.set(0);
      }
      assertTrue(forces.get() <= 100, forces + " fsyncs in run " + run);
    }
    assertTrue(file.size() < 4 * MIB, file.size() + " bytes");
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  void shortRunsShrinkTheFileOfAWaitingBacklog() throws Exception {
    file.insteadOfForce = () -> {};
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 40 * MIB);
    }
    for (int run = 0; run < 8; run++) {
      try (DurableProducer producer = openInOutage()) {
        sendWithNewKey(producer);
      }
    }
    assertTrue(file.size() < 10 * MIB, file.size() + " bytes");
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  void aShortRunClosesOnAFullDiskAndLosesNothing() throws Exception {
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 3 * MIB);
    }
    H2FileDataSource opened = new H2FileDataSource(database, H2FileDataSource.DRIVER_CLASS_NAME);
    opened.getConnection().close();
    file.beforeWrite =
        (_, _) -> {
          throw new IOException(NO_SPACE);
        };
    opened.close();
    file.beforeWrite = (_, _) -> {};
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  void aDiskThatFillsUpDuringACompactionLosesNothing() throws Exception {
    AtomicBoolean mayCompact = new AtomicBoolean();
    AtomicBoolean full = new AtomicBoolean();
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 3 * MIB);
      file.beforeWrite =
          (_, _) -> {
            if (full.get() || (mayCompact.get() && ObservedFile.isCompacting())) {
              full.set(true);
              throw new IOException(NO_SPACE);
            }
          };
      producer
          .outbox()
          .inTransaction(connection -> {
            setRetention(connection, Duration.ZERO);
            return mayCompact.getAndSet(true);
          });
      Patience.until("a compaction has filled the disk", full::get);
      for (int i = 0; i < 3; i++) {
        String reported =
            assertThrows(JdbcStoreException.class, () -> sendWithNewKey(producer)).toString();
        assertTrue(reported.contains(NO_SPACE), reported);
      }
      file.beforeWrite = (_, _) -> {};
      sendWithNewKey(producer);
    }
    checkThatExactlyTheAcceptedArrive();
  }

  @Test
  void aCrashAtAnyWriteIntoReusedSpaceLosesNothing() throws Exception {
    ObservedFile.setRetention(database, Duration.ZERO);
    List<String> losses;
    try (DurableProducer producer = openInOutage()) {
      losses = recordLossesOfCrashes();
      for (int i = 0; i < 40; i++) {
        sendWithNewKey(producer);
      }
    }
    assertEquals(List.of(), losses);
  }

  @Test
  @Tag("long")
  void aCrashAtAnyWriteOfACompactionLosesNothing() throws Exception {
    List<String> losses;
    try (DurableProducer producer = openInOutage()) {
      growFile(producer, 3 * MIB);
      losses = recordLossesOfCrashes();
      setRetention(producer, Duration.ZERO);
      sendUntilFileHasShrunk(producer);
    }
    assertEquals(List.of(), losses);
  }

  @Test
  @Tag("long")
  void aCrashWhileRecoveringOrClosingLosesNothing() throws Exception {
    ObservedFile.setRetention(database, Duration.ZERO);
    Path killed = database.resolveSibling("killed");
    for (int round = 0; round < 8; round++) {
      List<String> atClose;
      file.beforeWrite = (_, _) -> {};
      try (DurableProducer producer = openInOutage()) {
        for (int i = 0; i < 30 + round; i++) {
          sendWithNewKey(producer);
        }
        Files.copy(file.path, killed);
        atClose = recordLossesOfCrashes();
      }
      Files.move(killed, file.path, StandardCopyOption.REPLACE_EXISTING);
      List<String> atOpen = recordLossesOfCrashes();
      try (DurableProducer producer = openInOutage()) {
        sendWithNewKey(producer);
        file.beforeWrite = (_, _) -> {};
      }
      assertEquals(List.of(), atClose);
      assertEquals(List.of(), atOpen);
    }
  }

  @Test
  void anInterruptedThreadSendsAndClosesAndTheFileIsFree() throws Exception {
    for (int round = 0; round < 3; round++) {
      try (DurableProducer producer = DurableProducer.at(database, "shop").open(this::connect)) {
        Patience.until("the relay runs", () -> producer.relay().isPresent());
        Thread.currentThread().interrupt();
        sendWithNewKey(producer);
      }
      assertTrue(Thread.interrupted(), "the interrupt is kept for the caller");
      try (FileChannel channel = FileChannel.open(file.path, StandardOpenOption.WRITE)) {
        assertTrue(channel.lock().isValid()); // throws if this process still has the file
      }
    }
    try (DurableProducer producer = DurableProducer.at(database, "shop").open(this::connect)) {
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertTrue(
        broker.stored(TOPIC).stream().map(Outgoing::messageId).toList().containsAll(accepted));
  }

  @Test
  void aConnectionThatOpensAfterAnInterruptedCloseIsClosed() {
    CompletableFuture<Boolean> connecting = new CompletableFuture<>();
    CompletableFuture<Bowline> connection = new CompletableFuture<>();
    DurableProducer producer =
        DurableProducer.at(database, "shop")
            .open(() -> {
              connecting.complete(true);
              return connection.join();
            });
    Patience.until("it connects", connecting::isDone);
    Thread.currentThread().interrupt();
    producer.close();
    assertTrue(Thread.interrupted());
    connection.complete(connect());
    Patience.until(
        "the connection is closed",
        () -> connection.join().health().status() == Health.Status.CLOSED);
  }

  /** From now on, opens a copy of the file as a crash in each write would leave it. */
  private List<String> recordLossesOfCrashes() {
    List<String> losses = new CopyOnWriteArrayList<>();
    Path copy = database.resolveSibling("crashed");
    Path copyFile = Path.of(copy + ".mv.db");
    file.beforeWrite =
        (position, bytes) -> {
          int expected = accepted.size();
          Files.copy(file.path, copyFile, StandardCopyOption.REPLACE_EXISTING);
          if (position > 0) { // half of the header is a whole copy of it
            try (FileChannel torn = FileChannel.open(copyFile, StandardOpenOption.WRITE)) {
              torn.write(bytes.limit(bytes.limit() / 2), position);
            }
          }
          try {
            long found = countRows(copy, "bowline_outbox where octet_length(message) > 200");
            if (found < expected) {
              losses.add(found + " of " + expected + " at position " + position);
            }
          } catch (SQLException unreadable) {
            losses.add(unreadable.toString());
          }
        };
    return losses;
  }

  private static long countRows(Path database, String from) throws SQLException {
    try (Connection connection =
        DriverManager.getConnection(
            "jdbc:h2:async:" + database + ";MAX_COMPACT_TIME=0", "sa", "")) {
      return countRows(connection, from);
    }
  }

  private static long countRows(Connection connection, String from) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet count = statement.executeQuery("select count(*) from " + from)) {
      count.next();
      return count.getLong(1);
    }
  }

  /** Makes calls wait, in their order, while the commit of an earlier one is being written. */
  private List<Future<List<String>>> sendTogether(
      DurableProducer producer, List<List<Message>> calls, Runnable beforeEachWrite) {
    producer.send(message("first")); // loads the classes, for which a sender would wait too
    CompletableFuture<Boolean> writing = new CompletableFuture<>();
    CompletableFuture<Boolean> allWait = new CompletableFuture<>();
    file.beforeWrite =
        (_, _) -> {
          writing.complete(true);
          allWait.join();
          beforeEachWrite.run();
        };
    try {
      new Thread(() -> producer.send(message("first"))).start();
      Patience.until("the first call is being written", writing::isDone);
      List<Future<List<String>>> results = new ArrayList<>();
      for (List<Message> call : calls) {
        FutureTask<List<String>> result = new FutureTask<>(() -> producer.send(call));
        Thread sender = new Thread(result);
        sender.start();
        Patience.until(
            "the call waits or has failed",
            () -> result.isDone() || sender.getState() == Thread.State.WAITING);
        results.add(result);
      }
      return results;
    } finally {
      allWait.complete(true);
    }
  }

  private static List<Message> call(String... ids) {
    return Stream.of(ids).map(id -> message("k").id(id)).toList();
  }

  @Test
  void callsThatWaitTogetherShareACommit() throws Exception {
    AtomicInteger writes = new AtomicInteger();
    List<List<Message>> calls =
        IntStream.range(0, 10).mapToObj(i -> call("a" + i, "b" + i)).toList();
    try (DurableProducer producer = openInOutage()) {
      List<Future<List<String>>> results = sendTogether(producer, calls, writes::incrementAndGet);
      for (int i = 0; i < calls.size(); i++) {
        assertEquals(List.of("a" + i, "b" + i), results.get(i).get());
      }
      assertTrue(
          writes.get() <= 6,
          writes + " writes for two commits, their last blocks and their headers");
    }
  }

  @Test
  void anInvalidMessageDoesNotEndTheSharingOfCommits() throws Exception {
    AtomicInteger writes = new AtomicInteger();
    List<List<Message>> calls =
        IntStream.range(0, 10).mapToObj(i -> call(i == 4 ? "half \ud83d" : "a" + i)).toList();
    try (DurableProducer producer = openInOutage()) {
      assertEquals(
          List.of("a9"), sendTogether(producer, calls, writes::incrementAndGet).get(9).get());
      assertTrue(writes.get() <= 6, writes + " writes for two commits");
    }
  }

  @Test
  void sendsThatAreNotForcedDoNotWaitForTheDisk() {
    AtomicInteger forces = new AtomicInteger();
    try (DurableProducer producer =
        DurableProducer.at(database, "shop").forced(false).open(this::connect)) {
      file.insteadOfForce = forces::incrementAndGet;
      for (int i = 0; i < 20; i++) {
        sendWithNewKey(producer);
      }
      assertTrue(forces.get() < 20, forces + " fsyncs");
    }
  }

  @Test
  void commitsThatAreNotForcedDoNotPileUp() throws Exception {
    AtomicInteger forces = new AtomicInteger();
    try (DurableProducer producer =
        DurableProducer.at(database, "shop").forced(false).open(this::connect)) {
      setRetention(producer, Duration.ofHours(1)); // no commit ages, and compaction forces nothing
      file.insteadOfForce = forces::incrementAndGet;
      for (int i = 0; i < 600; i++) {
        sendWithNewKey(producer);
      }
      assertTrue(forces.get() >= 2 && forces.get() <= 30, forces + " fsyncs");
    }
  }

  @Test
  void failingFsyncsAreLoggedOnceAndDegradeHealthUntilOneSucceeds() throws Exception {
    String failure = file.path + " cannot be forced to disk";
    try (Warnings warnings = new Warnings(H2FileDataSource.class);
        DurableProducer producer =
            DurableProducer.at(database, "shop").forced(false).open(this::connect)) {
      setRetention(producer, Duration.ofHours(1));
      Patience.until("the relay is up", () -> hasStatus(producer, OutboxHealth.Status.UP));
      file.insteadOfForce =
          () -> {
            throw new IOException("Input/output error");
          };
      for (int i = 0; i < 300; i++) {
        sendWithNewKey(producer);
      }
      assertEquals(1, warnings.count(failure));
      assertTrue(warnings.contain("Input/output error"));
      OutboxHealth health = producer.relay().orElseThrow().health();
      assertEquals(OutboxHealth.Status.DEGRADED, health.status());
      assertTrue(health.toString().contains(failure), health::toString);

      setRetention(producer, Duration.ZERO); // all commits are now too old to make an fsync due
      file.insteadOfForce = null;
      Patience.until("the relay is up again", () -> hasStatus(producer, OutboxHealth.Status.UP));
    }
  }

  @Test
  void aFailedFsyncAtTheCloseIsLogged() {
    try (Warnings warnings = new Warnings(H2FileDataSource.class)) {
      try (DurableProducer producer = openInOutage(false)) {
        sendWithNewKey(producer);
        file.insteadOfForce =
            () -> {
              throw new IOException("Input/output error");
            };
      }
      assertEquals(1, warnings.count(file.path + " cannot be forced to disk"));
    }
  }

  private static boolean hasStatus(DurableProducer producer, OutboxHealth.Status status) {
    return producer.relay().filter(relay -> relay.health().status() == status).isPresent();
  }

  /** From now on, records each write and each fsync. A write at position 0 is the header. */
  private List<String> recordWritesAndForces() {
    List<String> calls = new CopyOnWriteArrayList<>();
    file.beforeWrite = (position, _) -> calls.add(position == 0 ? "header" : "write");
    file.insteadOfForce = () -> calls.add("force");
    return calls;
  }

  @Test
  void writesAreInOrderAgainFromTheCloseOfAProducerThatIsNotForced() {
    List<String> calls;
    try (DurableProducer producer = openInOutage(false)) {
      sendWithNewKey(producer);
      calls = recordWritesAndForces();
    }
    try (DurableProducer producer = openInOutage()) {
      sendWithNewKey(producer);
    }
    String order = String.join(" ", calls);
    assertTrue(order.contains("write"), order);
    assertFalse(order.matches(".*(write|header) (write|header).*"), order);
  }

  @Test
  void recoveryForcesTheFileBeforeItPointsTheHeaderAtACommit() throws Exception {
    byte[] crashed;
    try (DurableProducer producer = openInOutage()) {
      setRetention(producer, Duration.ofHours(1)); // each commit is appended
      int lostFrom = (int) file.size();
      producer.send(Stream.generate(() -> message("lost")).limit(50).toList());
      int lostTo = (int) file.size();
      sendWithNewKey(producer);
      crashed = Files.readAllBytes(file.path);
      Arrays.fill(crashed, lostFrom, lostTo, (byte) 0);
    }
    Files.write(file.path, crashed);
    List<String> calls = recordWritesAndForces();
    openInOutage().close();
    String order = String.join(" ", calls);
    assertTrue(order.matches("force (write )+header force.*"), order);
  }

  @Test
  void aRefusedMessageFailsItsWholeCallAndNoOther() throws Exception {
    try (DurableProducer producer = openInOutage()) {
      List<Future<List<String>>> results =
          sendTogether(
              producer,
              List.of(call("a", "b"), call("c", "half \ud83d"), call(), call("d")),
              () -> {});
      assertEquals(List.of("a", "b"), results.get(0).get());
      assertInstanceOf(
          IllegalArgumentException.class,
          assertThrows(ExecutionException.class, results.get(1)::get).getCause());
      assertEquals(List.of(), results.get(2).get());
      assertEquals(List.of("d"), results.get(3).get());
    }
    try (DurableProducer producer = DurableProducer.at(database, "shop").open(this::connect)) {
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertEquals(List.of("a:1", "b:2", "d:3"), ReleasedFileTest.sent(broker, "k"));
  }

  @Test
  void aForgottenKeyStartsAtOneAgain() {
    DurableProducerBuilder builder = DurableProducer.at(database, "shop");
    assertThrows(IllegalArgumentException.class, () -> builder.forgetKeys(TOPIC, Duration.ZERO));
    try (DurableProducer producer =
        builder.forgetKeys(TOPIC, Duration.ofMillis(100)).open(this::connect)) {
      producer.send(call("a", "b"));
      Patience.until("the key is forgotten", () -> countKeys(producer) == 0);
      producer.send(call("c"));
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertEquals(List.of("a:1", "b:2", "c:1"), ReleasedFileTest.sent(broker, "k"));
  }

  private static long countKeys(DurableProducer producer) {
    try {
      return producer
          .outbox()
          .inTransaction(connection -> countRows(connection, "bowline_key_sequence"));
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Loads the durable producer's engine anew, and hides a class of H2 from it. */
  private static URLClassLoader engineWithout(String hiddenClass) {
    URL[] code = {H2FileDataSource.class.getProtectionDomain().getCodeSource().getLocation()};
    return new URLClassLoader(code, DurableFileTest.class.getClassLoader()) {
      @Override
      protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.equals(hiddenClass)) {
          throw new ClassNotFoundException(name);
        }
        return name.startsWith(H2FileDataSource.class.getPackageName())
                && findLoadedClass(name) == null
            ? findClass(name)
            : super.loadClass(name, resolve);
      }
    };
  }

  @Test
  void anH2ThatCannotWriteInOrderStoresMessagesAfterOneWarning() throws Exception {
    try (Warnings warnings = new Warnings(H2FileDataSource.class);
        URLClassLoader engine = engineWithout("org.h2.store.fs.FilePathWrapper");
        AutoCloseable opened =
            (AutoCloseable)
                engine
                    .loadClass(H2FileDataSource.class.getName())
                    .getConstructor(Path.class, String.class)
                    .newInstance(database, H2FileDataSource.DRIVER_CLASS_NAME)) {
      JdbcSchema.of((DataSource) opened).create();
      JdbcOutbox outbox = JdbcOutbox.in((DataSource) opened, "durable").keySequences("shop");
      accepted.add(outbox.inTransaction(connection -> outbox.append(connection, message("k"))));
      assertEquals(1, warnings.count("A power failure may damage the file " + database));
    }
    checkThatExactlyTheAcceptedArrive();
  }

  /** An H2 whose connections have only the methods of JDBC. */
  public static final class OpaqueDriver extends org.h2.Driver {
    @Override
    public Connection connect(String url, Properties user) throws SQLException {
      Connection real = super.connect(url, user);
      return (Connection)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Connection.class},
              (proxy, method, arguments) ->
                  method.getName().equals("unwrap") ? proxy : method.invoke(real, arguments));
    }
  }

  @Test
  void anH2ThatCannotBeCompactedStoresMessagesAfterOneWarning() {
    try (Warnings warnings = new Warnings(H2FileDataSource.class);
        H2FileDataSource opaque = new H2FileDataSource(database, OpaqueDriver.class.getName())) {
      JdbcSchema.of(opaque).create();
      JdbcOutbox outbox = JdbcOutbox.in(opaque, "durable").keySequences("shop");
      while (file.size() < 3 * MIB) {
        // Each new writer tries to compact at once.
        try (DurableWriter writer = new DurableWriter(opaque, outbox, false)) {
          accepted.addAll(writer.storeAndAwaitWrite(List.of(message("k"))));
        }
      }
      assertEquals(1, warnings.count(database + ".mv.db is not compacted"));
    }
    assertTrue(file.size() < 2 * MIB, "closing has left " + file.size() + " bytes");
    checkThatExactlyTheAcceptedArrive();
  }
}
