// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.TextDecoder;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The bodies that earlier runs have kept, as files named {@code topic/type/number.json}. */
public final class SampleFolder {
  private static final Logger log = LoggerFactory.getLogger(SampleFolder.class);

  private final Path root;
  private final Map<Path, byte[]> bodies = new TreeMap<>();

  public SampleFolder(Path root) throws IOException {
    this.root = (Files.isDirectory(root) ? root : Files.createDirectories(root)).toRealPath();
    try (Stream<Path> files = Files.walk(this.root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (file.toString().matches(".*\\.(json|bin)")) {
          bodies.put(file, readBody(file));
        }
      }
    }
  }

  /** Returns JSON as plain UTF-8, however an editor has saved it. */
  private static byte[] readBody(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    try {
      return file.toString().endsWith(".json") ? TextDecoder.decode(bytes).getBytes(UTF_8) : bytes;
    } catch (CharConversionException noText) {
      throw new IOException("Cannot read " + file + ": " + noText.getMessage(), noText);
    }
  }

  private Path folderOf(Path file) {
    return root.relativize(Objects.requireNonNull(file.getParent()));
  }

  /** Describes each kept body that the classes of these samples do not read whole. */
  public List<String> checkBodies(List<EventSample> samples) {
    List<String> findings = new ArrayList<>();
    bodies.forEach((file, body) -> {
      List<EventSample> readers =
          samples.stream().filter(one -> one.reads(folderOf(file))).toList();
      checkBody(body, readers).ifPresent(finding -> findings.add(file + ": " + finding));
    });
    return findings;
  }

  private static Optional<String> checkBody(byte[] body, List<EventSample> readers) {
    if (readers.isEmpty()) {
      return Optional.of(
          "no sample has this topic and type name any more. Add its sample, or list the name in the"
              + " formerTypes of a renamed event. If no such message is left, delete the file");
    }
    EventSample reader = readers.getFirst();
    List<JsonValues.Value> lost;
    try {
      Object event = reader.read(body);
      JsonValues rewritten = JsonValues.of(reader.write(event).body());
      // If the event equals a sample, another value at the same path is only another format.
      boolean isSample = readers.stream().anyMatch(one -> one.hasSameFields(event));
      lost =
          JsonValues.of(body).missingIn(rewritten, one -> reader.readsValue(body, one)).stream()
              .filter(one -> !isSample || !rewritten.paths().contains(one.path()))
              .toList();
    } catch (RuntimeException failure) {
      return Optional.of(
          "%s can no longer read it. A new field must accept null, and a renamed one needs @JsonAlias. %s"
              .formatted(reader, failure));
    }
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s loses %s. Give a renamed field @JsonAlias with its old name. If no receiver needs a field any more, remove it from the file"
                .formatted(reader, lost));
  }

  /**
   * Gives each sample a file. One with the same fields will do, since a sample may have a new id or
   * time in each run. A file counts for the sample that is most like it.
   */
  public void addNewBodies(List<EventSample> samples) throws IOException {
    Set<Path> claimed = new HashSet<>();
    List<EventSample> unkept = new ArrayList<>(samples);
    for (Match match : matchesOf(samples)) {
      if (!claimed.contains(match.file()) && unkept.remove(match.sample())) {
        claimed.add(match.file());
      }
    }
    for (EventSample sample : unkept) {
      byte[] body = sample.body();
      Path folder = Files.createDirectories(root.resolve(sample.folder()));
      String suffix = JsonValues.isJson(body) ? ".json" : ".bin";
      int number = 1;
      while (Files.exists(folder.resolve(number + suffix))) {
        number++;
      }
      Path file = Files.write(folder.resolve(number + suffix), body);
      log.warn("The body of {} is new, and was written to {}. Commit that file", sample, file);
    }
  }

  private record Match(EventSample sample, Path file, int differences) {}

  /** Each sample with each file of its type that has the same fields, the most similar first. */
  private List<Match> matchesOf(List<EventSample> samples) {
    List<Match> matches = new ArrayList<>();
    for (EventSample sample : samples) {
      byte[] body = sample.body();
      bodies.forEach((file, kept) -> {
        if (folderOf(file).equals(sample.folder()) && haveSameFields(kept, body)) {
          matches.add(new Match(sample, file, countDifferences(kept, body)));
        }
      });
    }
    matches.sort(Comparator.comparingInt(Match::differences));
    return matches;
  }

  private static boolean haveSameFields(byte[] one, byte[] other) {
    return JsonValues.isJson(one)
        ? JsonValues.of(one).paths().equals(JsonValues.of(other).paths())
        : one.length == other.length;
  }

  private static int countDifferences(byte[] one, byte[] other) {
    return Arrays.equals(one, other)
        ? 0
        : 1 + JsonValues.of(one).missingIn(JsonValues.of(other), _ -> false).size();
  }
}
