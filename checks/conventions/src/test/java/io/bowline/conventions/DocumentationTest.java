// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The documentation leads somewhere, and every promise to its test. */
final class DocumentationTest {
  private static final List<SourceFile> FILES = Repository.files();
  private static final LinkRules LINKS = new LinkRules(FILES);
  private static final String PROMISED = "**Promised**";

  /** Names one dialect, a product, or the scheme of its addresses. */
  private static final Pattern VENDOR_TEST =
      Pattern.compile(
          "Dialects\\.(POSTGRESQL|MYSQL|H2|isMysql)|\"(PostgreSQL|MariaDB|MySQL|H2)\""
              + "|\"(jdbc)?:(postgresql|mariadb|mysql|h2):(mem:)?\"");

  @Test
  void linksLeadSomewhere() {
    Findings.none(FILES.stream().flatMap(LINKS::broken));
    Findings.none(FILES.stream().flatMap(LINKS::missingHeadings));
  }

  @Test
  void pagesThatCodeNamesAreThere() {
    Findings.none(FILES.stream().flatMap(LINKS::missingPages));
  }

  @Test
  void testsThatAreNamedAreThere() {
    Findings.none(FILES.stream().flatMap(LINKS::missingTests));
  }

  @Test
  void goingToProductionStaysShort() {
    SourceFile page = page("docs/guides/going-to-production.md");
    String yaml = CodeBlock.of(page).getFirst().code();

    assertTrue(yaml.startsWith("spring:\n") && yaml.lines().count() <= 25, yaml);
    assertTrue(page.linesWith(Pattern.compile("^- \\[ ]")).count() <= 8, "items of the checklist");
  }

  @Test
  void typesThatTheArchitectureNamesAreThere() {
    Findings.none(new TypeNameRules(FILES).missingTypes(architecture()));
  }

  @Test
  void theArchitectureNamesEveryClassThatTestsForADatabaseVendor() {
    List<String> listed =
        architecture().lines().stream()
            .dropWhile(line -> !line.equals("### Tests for a vendor"))
            .takeWhile(line -> !line.startsWith("## "))
            .filter(line -> line.startsWith("| `"))
            .flatMap(line -> Stream.of(line.split("\\|", -1)[1].split(",", -1)))
            .map(name -> name.strip().replace("`", ""))
            .sorted()
            .toList();
    List<String> found =
        FILES.stream()
            .filter(file -> file.isMain() && file.isJava())
            .filter(file -> file.path().matches("(stores/jdbc|spring-boot|cli)/src/.*"))
            .filter(file -> !file.path().contains("/sql/vendor/"))
            .filter(file -> file.lines().stream().anyMatch(VENDOR_TEST.asPredicate()))
            .map(file -> file.path().replaceAll(".*/|\\.java", ""))
            .sorted()
            .toList();
    assertEquals(found, listed);
  }

  private static SourceFile architecture() {
    return page("docs/internals/architecture.md");
  }

  private static SourceFile page(String path) {
    return FILES.stream().filter(file -> file.path().equals(path)).findFirst().orElseThrow();
  }

  @Test
  void aTypeThatIsGoneIsFound() {
    SourceFile source =
        new SourceFile("Relay.java", "\nimport a.Clock;\n/** Once Poller. */ record Relay() {}");
    SourceFile page = new SourceFile("a.md", "`Relay.start` has a `Clock`.\n`Poller` runs `SQL`.");
    assertEquals(List.of("a.md:2"), places(new TypeNameRules(List.of(source)).missingTypes(page)));
  }

  @Test
  void everyPromiseNamesItsTest() {
    Findings.none(guarantees().flatMap(page -> LINKS.unproven(page, PROMISED)));
  }

  @Test
  void everyPromiseIsProvenByTheShortCheck() {
    TestTiers tiers = new TestTiers(FILES);
    Findings.none(guarantees().flatMap(page -> LINKS.provenOnlyInLongRuns(page, PROMISED, tiers)));
  }

  @Test
  void thereArePromises() {
    long promises =
        guarantees().flatMap(page -> page.lines().stream()).filter(PROMISED::equals).count();
    assertTrue(promises > 3, () -> "Lists of promises under " + PROMISED + ": " + promises);
  }

  private static Stream<SourceFile> guarantees() {
    return FILES.stream().filter(file -> file.path().equals("docs/internals/guarantees.md"));
  }

  @Test
  void aBrokenLinkIsFound() {
    String text =
        """
        [here](ATest.java) [there](../README.md) [folder](decisions) [web](https://a.example)
        [gone](B.java) [section](#a) [`ATest.works`](ATest.java) [ATest.fails](ATest.java)
        ```
        [code](C.java)
        ```
        """;
    SourceFile page = new SourceFile("docs/page.md", text);
    LinkRules links =
        new LinkRules(
            List.of(
                page,
                new SourceFile("docs/ATest.java", "class ATest { void works() {} }"),
                new SourceFile("docs/decisions/README.md", ""),
                new SourceFile("README.md", "")));
    assertEquals(List.of("docs/page.md:2"), places(links.broken(page)));
    assertEquals(List.of("docs/page.md:2"), places(links.missingTests(page)));
  }

  @Test
  void aLinkToAMissingHeadingIsFound() {
    String text =
        """
        ## The `send` path, in short
        [here](#the-send-path-in-short) [there](other.md#retries)
        [gone](#retries)
        [a comment](other.md#install)
        """;
    SourceFile page = new SourceFile("docs/page.md", text);
    SourceFile other = new SourceFile("docs/other.md", "# Retries\n```\n# install\n```\n");
    assertEquals(
        List.of("docs/page.md:3", "docs/page.md:4"),
        places(new LinkRules(List.of(page, other)).missingHeadings(page)));
  }

  @Test
  void aMissingPageOrHeadingThatCodeNamesIsFound() {
    List<SourceFile> files =
        List.of(
            new SourceFile("docs/page.md", "# Long retries"),
            new SourceFile("Relay.java", "// See docs/page.md.\n// See docs/gone.md."),
            new SourceFile("rules.yml", "a: docs/page.md#long-retries\nb: docs/page.md#retries"),
            new SourceFile("board.json", "docs/gone.md"),
            new SourceFile("scripts/check", "#!/bin/sh\ncat ../docs/gone.md"),
            new SourceFile("cli/src/test/resources/released/answers.json", "docs/gone.md"));
    assertEquals(
        List.of("Relay.java:2", "rules.yml:2", "board.json:1", "scripts/check:2"),
        places(files.stream().flatMap(new LinkRules(files)::missingPages)));
  }

  @Test
  void aPromiseWithoutTestIsFound() {
    String text =
        """
        **Promised**

        - One. [ATest](ATest.java)
        - Two,
          in two lines. [ATest](ATest.java)
        - Three, for ever.
        - Four. No test yet.

        **Not promised**

        - Five.
        """;
    SourceFile page = new SourceFile("docs/internals/guarantees.md", text);
    assertEquals(List.of("docs/internals/guarantees.md:6"), places(LINKS.unproven(page, PROMISED)));
  }

  @Test
  void aPromiseThatOnlyLongRunsProveIsFound() {
    String text =
        """
        **Promised**

        - One. [ATest.works](ATest.java)
        - Two. [ATest.lasts](ATest.java)
        - Three. [Kit.holds](Kit.java), [ATest.works](ATest.java)
        - Four. [Kit.holds](Kit.java)
        - Five. [Other.holds](Other.java)
        """;
    SourceFile page = new SourceFile("docs/internals/guarantees.md", text);
    TestTiers tiers =
        new TestTiers(
            List.of(
                test("ATest", "class ATest { void works() {} @Tag(\"long\") void lasts() {} }"),
                test("Kit", "abstract class Kit { void holds() {} }"),
                test("KitIT", "@Tag(\"long\") class KitIT extends Kit {}"),
                test("MemoryTest", "class MemoryTest extends Kit {}"),
                test("Other", "abstract class Other { void holds() {} }"),
                test("OtherIT", "@Tag(\"long\") class OtherIT extends Other {}"),
                test("OtherNewIT", "class OtherNewIT extends Other {}")));
    assertEquals(
        List.of("docs/internals/guarantees.md:4", "docs/internals/guarantees.md:6"),
        places(LINKS.provenOnlyInLongRuns(page, PROMISED, tiers)));
  }

  private static SourceFile test(String name, String text) {
    return new SourceFile("core/src/test/java/" + name + ".java", text);
  }

  private static List<String> places(Stream<Finding> findings) {
    return findings.map(Finding::place).toList();
  }
}
