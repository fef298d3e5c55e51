// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.bowline.testkit.Patience;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The class data sharing archive of one main class on one class path. The first starts record the
 * classes that they load; then the archive is made in the background, and later starts use it.
 * ({@code -XX:ArchiveClassesAtExit} does not help: tests kill these JVMs.)
 *
 * <p>All state is in a folder, which several JVMs may share. Its name depends on the size and time
 * of each file on the class path, so changed code never runs from an old archive.
 */
final class ClassArchive {
  private static final Logger LOG = LoggerFactory.getLogger(ClassArchive.class);

  /** A program with fewer starts gets no archive: making one takes 10 to 30 s. */
  static final int RECORDED_STARTS = 3;

  /** A JVM that has loaded no class for this time has finished its start. */
  private static final Duration SETTLED = Duration.ofSeconds(3);

  private static final Set<Path> TRIED = ConcurrentHashMap.newKeySet();

  private final Path folder;
  private final List<Path> classPath;

  private ClassArchive(Path folder, List<Path> classPath) {
    this.folder = folder;
    this.classPath = classPath;
  }

  static ClassArchive in(Path archives, String classPath, String main) {
    List<Path> entries =
        Arrays.stream(classPath.split(File.pathSeparator, -1))
            .filter(entry -> !entry.isEmpty())
            .map(entry -> Path.of(entry).toAbsolutePath())
            .filter(Files::exists)
            .toList();
    try {
      Path folder = archives.toAbsolutePath().resolve(main + "-" + fingerprint(entries));
      return new ClassArchive(Files.createDirectories(folder), entries);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot prepare a class archive in " + archives, e);
    }
  }

  private static UUID fingerprint(List<Path> entries) throws IOException {
    StringBuilder facts = new StringBuilder(JavaCommand.JAVA + Runtime.version());
    for (Path entry : entries) {
      try (Stream<Path> files = Files.walk(entry)) {
        for (File file : files.sorted().map(Path::toFile).filter(File::isFile).toList()) {
          facts.append("\n" + file + " " + file.length() + " " + file.lastModified());
        }
      }
    }
    return UUID.nameUUIDFromBytes(facts.toString().getBytes(UTF_8));
  }

  /** The options of a JVM, with its class path. Never waits for the archive. */
  List<String> optionsForOneStart() {
    if (Files.exists(archive())) {
      return List.of(
          "-XX:SharedArchiveFile=" + archive(),
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:ArchiveRelocationMode=0", // at its own address, nothing in it must be rewritten
          "-cp",
          joined(classPath.stream().map(this::asJar).toList()));
    }
    try {
      List<File> lists = settledLists();
      if (lists.size() < RECORDED_STARTS) {
        Path list = Files.createTempFile(folder, "start", ".classlist");
        return List.of("-XX:DumpLoadedClassList=" + list, "-cp", joined(classPath));
      }
      makeOnce(Collections.max(lists, Comparator.comparingLong(File::length)).toPath());
      return List.of("-cp", joined(classPath));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot prepare a class archive in " + folder, e);
    }
  }

  private Path archive() {
    return folder.resolve("classes.jsa");
  }

  private List<File> settledLists() throws IOException {
    long before = System.currentTimeMillis() - SETTLED.toMillis();
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(Path::toFile)
          .filter(file -> file.getName().endsWith(".classlist"))
          .filter(file -> file.length() > 0 && file.lastModified() < before)
          .toList();
    }
  }

  /** Each JVM tries once. If it fails, or ends first, starts are only slower. */
  private void makeOnce(Path list) {
    if (TRIED.add(folder)) {
      Thread maker = new Thread(() -> makeUnlessMade(list), "class-archive");
      maker.setDaemon(true);
      maker.start();
    }
  }

  private void makeUnlessMade(Path list) {
    try (FileChannel lock = FileChannel.open(folder.resolve("lock"), CREATE, WRITE)) {
      lock.lock(); // until the channel is closed
      if (!Files.exists(archive())) {
        make(list);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("Cannot make the class archive in {}; JVMs start without it", folder, e);
    }
  }

  private void make(Path list) throws IOException {
    // A copy, since the JVM that writes the list may still run.
    Path classes = Files.copy(list, folder.resolve("classes.txt"), REPLACE_EXISTING);
    Path unfinished = folder.resolve("unfinished.jsa");
    List<String> command =
        List.of(
            JavaCommand.JAVA,
            "-Xshare:dump",
            "-XX:+UseSerialGC",
            "-XX:SharedClassListFile=" + classes,
            "-XX:SharedArchiveFile=" + unfinished,
            "-cp",
            joined(packFolders()));
    try (ServerProcess dump = new ServerProcess("dump", folder, () -> command, Map.of())) {
      dump.start();
      dump.awaitEnd(Patience.limit());
    }
    Files.move(unfinished, archive(), ATOMIC_MOVE);
  }

  /** An archive takes classes from jars only. */
  private List<Path> packFolders() throws IOException {
    ToolProvider jar =
        ToolProvider.findFirst("jar").orElseThrow(() -> new IOException("This Java has no jar"));
    List<Path> jars = new ArrayList<>();
    for (Path entry : classPath) {
      Path packed = asJar(entry);
      if (!packed.equals(entry)) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said, true);
        if (jar.run(out, out, "-c0f", packed.toString(), "-C", entry.toString(), ".") != 0) {
          throw new IOException("Packing " + entry + ": " + said);
        }
      }
      jars.add(packed);
    }
    return jars;
  }

  private Path asJar(Path entry) {
    return Files.isDirectory(entry) ? folder.resolve(classPath.indexOf(entry) + ".jar") : entry;
  }

  private static String joined(List<Path> entries) {
    return String.join(File.pathSeparator, entries.stream().map(Path::toString).toList());
  }
}
