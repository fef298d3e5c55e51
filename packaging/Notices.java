// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Node;

/**
 * Writes the notices of the libraries that a jar bundles, and fails if one lacks its licence. The
 * arguments are the folder of licence texts, the file to write, and a class path of jars in Maven's
 * local repository.
 */
final class Notices {
  private static final Pattern APACHE = Pattern.compile("(Apache|\\bAS?L\\b).*2");
  private static final Pattern PERMISSIVE = Pattern.compile("\\b(MIT|BSD)\\b");
  private static final Pattern LEGAL_FILE =
      Pattern.compile("(?i).*(licen[cs]e|notice|copying|INF/dependencies)(.*[^/])?");
  private static final String INTRODUCTION =
      """
      Third-party notices

      Bowline is licensed under Apache-2.0. This program also contains the following libraries,
      with their code unmodified, each under its own licence. Maven Central has their source code
      under the same coordinates, with the classifier "sources". The texts follow the list.
      """;

  private final Path folder;
  private final StringBuilder list = new StringBuilder(INTRODUCTION);

  /** Each distinct text with its number, since many libraries have the same. */
  private final Map<String, Integer> texts = new LinkedHashMap<>();

  private Notices(Path folder) {
    this.folder = folder;
  }

  public static void main(String[] arguments) throws Exception {
    Notices notices = new Notices(Path.of(arguments[0]));
    List<Path> jars =
        Stream.of(arguments[2].split(File.pathSeparator))
            .map(Path::of)
            .filter(path -> path.getFileName().toString().matches("(?!bowline-).*\\.jar"))
            .sorted(Comparator.comparing(path -> path.getFileName().toString()))
            .toList();
    for (Path jar : jars) {
      notices.add(jar);
    }
    notices.write(Path.of(arguments[1]));
  }

  private void add(Path jar) throws Exception {
    Pom pom = Pom.in(jar.getParent());
    // Several licences in a POM are a choice.
    String declared = String.join(" or ", pom.licences());
    Map<String, String> files = legalFiles(jar);
    List<String[]> additions = additions(pom.artifact());
    boolean apache = APACHE.matcher(declared).find();
    boolean complete = apache || (PERMISSIVE.matcher(declared).find() && !files.isEmpty());
    if (!complete && additions.isEmpty()) {
      throw new IllegalStateException(
          "No notice for %s, whose licence is '%s'. Check that it may be bundled, and add it to %s"
              .formatted(pom.coordinates(), declared, folder.resolve("libraries.txt")));
    }
    list.append('\n').append(pom.coordinates()).append('\n');
    if (!declared.isEmpty()) {
      line("Licence: " + declared + (apache ? standard("Apache-2.0") : ""));
    }
    for (String[] addition : additions) {
      line(addition[2] + (addition[1].equals("-") ? "" : standard(addition[1])));
    }
    files.forEach((name, text) -> line(name + " [text " + number(text) + "]"));
  }

  private void line(String text) {
    list.append("  ").append(text).append('\n');
  }

  private String standard(String licence) throws IOException {
    String text = Files.readString(folder.resolve(licence + ".txt"));
    return " [" + licence + ", text " + number(text) + "]";
  }

  private int number(String text) {
    return texts.computeIfAbsent(text.replace("\r", "").strip(), added -> texts.size() + 1);
  }

  private List<String[]> additions(String artifact) throws IOException {
    return Files.readAllLines(folder.resolve("libraries.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split(" \\| "))
        .filter(columns -> List.of(columns[0].split(" ")).contains(artifact))
        .toList();
  }

  private static Map<String, String> legalFiles(Path jar) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (!entry.getName().endsWith(".class") && LEGAL_FILE.matcher(entry.getName()).matches()) {
          files.put(entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
        }
      }
    }
    return files;
  }

  private void write(Path file) throws IOException {
    StringBuilder all = new StringBuilder(list);
    texts.forEach((text, number) -> all.append("\n\n===== Text " + number + " =====\n\n" + text));
    String content = all + "\n";
    // An unchanged file keeps its time, so that the jar is not built again.
    if (!Files.exists(file) || !Files.readString(file).equals(content)) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, content);
    }
  }

  /** The POM in a folder of the form repository/group/artifact/version. */
  private record Pom(Path folder, Node project) {
    static Pom in(Path folder) throws Exception {
      String name = folder.getParent().getFileName() + "-" + folder.getFileName() + ".pom";
      var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
      return new Pom(folder, parser.parse(folder.resolve(name).toFile()).getDocumentElement());
    }

    String group() {
      return (values("groupId").isEmpty() ? values("parent", "groupId") : values("groupId")).get(0);
    }

    String artifact() {
      return folder.getParent().getFileName().toString();
    }

    String coordinates() {
      return group() + ":" + artifact() + ":" + folder.getFileName();
    }

    List<String> licences() throws Exception {
      List<String> own = values("licenses", "license", "name");
      return own.isEmpty() && !values("parent").isEmpty() ? parent().licences() : own;
    }

    private Pom parent() throws Exception {
      Path repository = folder.resolve("../".repeat(2 + group().split("\\.").length)).normalize();
      return in(
          repository
              .resolve(values("parent", "groupId").get(0).replace('.', '/'))
              .resolve(values("parent", "artifactId").get(0))
              .resolve(values("parent", "version").get(0)));
    }

    private List<String> values(String... path) {
      Stream<Node> nodes = Stream.of(project);
      for (String name : path) {
        nodes =
            nodes
                .map(Node::getChildNodes)
                .flatMap(all -> IntStream.range(0, all.getLength()).mapToObj(all::item))
                .filter(child -> child.getNodeName().equals(name));
      }
      return nodes.map(node -> node.getTextContent().strip()).toList();
    }
  }
}
