// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Links of the documentation lead to files and their headings, and tests that it names are in them.
 * Pages that code and scripts name exist too.
 */
final class LinkRules {
  private static final Pattern LINK = Pattern.compile("\\[([^\\]]*)]\\(([^)\\s]+)\\)");
  private static final Pattern TEST = Pattern.compile("`?\\w+\\.([a-z]\\w+)`?");
  private static final Pattern CODE_FENCE = Pattern.compile("^```");
  private static final Pattern PAGE_PATH = Pattern.compile("\\b(docs/[\\w/-]+\\.md)(#[\\w-]+)?");
  private static final Pattern CODE_FILE = Pattern.compile(".*\\.(java|ya?ml|json|gradle|cmd)");

  /** Samples of earlier releases never change, and the test of these rules makes up its pages. */
  private static final Pattern EXEMPT_FILE =
      Pattern.compile(".*/resources/released/.*|.*/conventions/DocumentationTest\\.java");

  private final Map<String, SourceFile> files = new LinkedHashMap<>();

  LinkRules(List<SourceFile> all) {
    all.forEach(file -> files.put(file.path(), file));
  }

  /**
   * @param target empty for the page itself
   * @param anchor empty if it names no heading
   */
  private record Link(int line, String label, String target, String anchor) {}

  Stream<Finding> broken(SourceFile page) {
    return links(page)
        .filter(link -> target(page, link).isEmpty())
        .map(link ->
            page.finding(
                link.line,
                "a link to " + link.target + ", which is not there",
                "Fix it, or write what it promises"));
  }

  Stream<Finding> missingHeadings(SourceFile page) {
    return links(page)
        .filter(link -> !link.anchor.isEmpty())
        .filter(link ->
            target(page, link)
                .filter(file -> file.path().endsWith(".md"))
                .filter(file -> anchors(file).noneMatch(link.anchor::equals))
                .isPresent())
        .map(link ->
            page.finding(
                link.line,
                "a link to " + link.target + "#" + link.anchor + ", which is no heading there",
                "Link to the heading that has this text now"));
  }

  /** Paths of pages in Java, YAML, JSON and scripts begin at the root, and may have an anchor. */
  Stream<Finding> missingPages(SourceFile file) {
    boolean code = CODE_FILE.matcher(file.path()).matches() || file.text().startsWith("#!");
    if (!code || EXEMPT_FILE.matcher(file.path()).matches()) {
      return Stream.empty();
    }
    List<String> lines = file.lines();
    return IntStream.range(0, lines.size())
        .boxed()
        .flatMap(i -> missingPagesInLine(file, i + 1, lines.get(i)));
  }

  private Stream<Finding> missingPagesInLine(SourceFile file, int line, String text) {
    String advice = "Name the page and the heading that have this text now";
    return PAGE_PATH
        .matcher(text)
        .results()
        .filter(found -> !pageExists(found))
        .map(found -> file.finding(line, found.group() + " is not in the manual", advice));
  }

  private boolean pageExists(MatchResult path) {
    SourceFile page = files.get(path.group(1));
    String anchor = path.group(2);
    return page != null && (anchor == null || anchors(page).anyMatch(anchor.substring(1)::equals));
  }

  /** The anchors that GitHub gives the headings of a page; of equal headings, the first. */
  private static Stream<String> anchors(SourceFile page) {
    List<String> lines = page.lines();
    return outsideCode(lines)
        .map(lines::get)
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\p{L}\\d_ -]", "").replace(' ', '-'));
  }

  /** A label of the form {@code Class.method} over a Java file names a test in it. */
  Stream<Finding> missingTests(SourceFile page) {
    return links(page)
        .flatMap(link -> target(page, link).stream().flatMap(file -> missing(page, link, file)));
  }

  private static Stream<Finding> missing(SourceFile page, Link link, SourceFile file) {
    var test = TEST.matcher(link.label);
    if (!file.isJava() || !test.matches() || file.text().contains("void " + test.group(1) + "(")) {
      return Stream.empty();
    }
    return Stream.of(
        page.finding(
            link.line,
            "the test " + link.label + " is not in " + file.path(),
            "Link to the test that proves it now"));
  }

  /** Each list item of a promise says by which test it holds, or that there is none yet. */
  Stream<Finding> unproven(SourceFile page, String heading) {
    List<String> lines = page.lines();
    return IntStream.range(0, lines.size())
        .filter(i -> lines.get(i).startsWith("- ") && heading.equals(headingAbove(lines, i)))
        .filter(i -> !item(lines, i).contains(".java)") && !item(lines, i).contains("No test yet"))
        .mapToObj(i ->
            page.finding(
                i + 1, "a promise without a test", "Link to its test, or write: No test yet"));
  }

  /** A promise is proven by at least one test that runs in the full check. */
  Stream<Finding> provenOnlyInLongRuns(SourceFile page, String heading, TestTiers tiers) {
    List<String> lines = page.lines();
    return IntStream.range(0, lines.size())
        .filter(i -> lines.get(i).startsWith("- ") && heading.equals(headingAbove(lines, i)))
        .filter(i -> item(lines, i).contains(".java)"))
        .filter(i -> tests(item(lines, i)).noneMatch(tiers::isInFullCheck))
        .mapToObj(i ->
            page.finding(
                i + 1,
                "a promise that ./verify --full does not prove, since its tests have the tag"
                    + " \"long\"",
                "Let one of them run without it, on one broker at least"));
  }

  private static Stream<String> tests(String item) {
    return LINK.matcher(item)
        .results()
        .filter(link -> link.group(2).endsWith(".java"))
        .map(link -> link.group(1).replace("`", ""));
  }

  private static String headingAbove(List<String> lines, int index) {
    int i = index;
    while (i > 0 && !lines.get(i).startsWith("**") && !lines.get(i).startsWith("#")) {
      i--;
    }
    return lines.get(i);
  }

  private static String item(List<String> lines, int index) {
    int end = index + 1;
    while (end < lines.size() && lines.get(end).startsWith("  ")) {
      end++;
    }
    return String.join(" ", lines.subList(index, end));
  }

  private static Stream<Link> links(SourceFile page) {
    if (!page.path().endsWith(".md")) {
      return Stream.empty();
    }
    List<String> lines = page.lines();
    return outsideCode(lines)
        .flatMap(i -> LINK.matcher(lines.get(i)).results().map(found -> link(i, found)))
        .filter(link -> !link.target.contains("://"));
  }

  private static Stream<Integer> outsideCode(List<String> lines) {
    boolean[] code = new boolean[1];
    return IntStream.range(0, lines.size()).boxed().filter(i -> !inCode(code, lines.get(i)));
  }

  private static boolean inCode(boolean[] code, String line) {
    if (CODE_FENCE.matcher(line).find()) {
      code[0] = !code[0];
    }
    return code[0];
  }

  private static Link link(int index, MatchResult found) {
    String[] parts = found.group(2).split("#", 2);
    return new Link(index + 1, found.group(1), parts[0], parts.length > 1 ? parts[1] : "");
  }

  /** The file that a link leads to; of a folder, any file in it. */
  private Optional<SourceFile> target(SourceFile page, Link link) {
    if (link.target.isEmpty()) {
      return Optional.of(page);
    }
    String path = Path.of(page.folder()).resolve(link.target).normalize().toString();
    SourceFile exact = files.get(path);
    return exact != null
        ? Optional.of(exact)
        : files.values().stream().filter(file -> file.path().startsWith(path + "/")).findFirst();
  }
}
