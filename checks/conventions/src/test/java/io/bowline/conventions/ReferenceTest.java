// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The reference is complete, and its generated parts are what the code says now. */
final class ReferenceTest {
  private static final String REGENERATE = "BOWLINE_REGENERATE";
  private static final Pattern CREATED_TABLE = Pattern.compile("create table if not exists (\\w+)");
  private static final List<SourceFile> FILES = Repository.files();
  private static final SettingsReference SETTINGS = new SettingsReference(FILES);

  @Test
  void settingsAreCurrent() throws IOException {
    assertCurrent(page("settings"), SETTINGS::table);
  }

  @Test
  void eachBuilderIsListed() {
    List<String> listed = page("settings").parts();
    Findings.none(
        SETTINGS
            .builders()
            .filter(type -> !listed.contains(type))
            .map(type ->
                new Finding(type, "not in the reference", "Give it a part in settings.md")));
  }

  @Test
  void eachSettingStatesItsDefault() {
    Findings.none(SETTINGS.builders().flatMap(SETTINGS::withoutDefault));
  }

  @Test
  void statedDefaultsAgreeWithTheConstants() {
    Findings.none(SETTINGS.builders().flatMap(SETTINGS::unstatedConstants));
  }

  @Test
  void springPropertiesAreCurrent() throws IOException {
    PropertiesReference properties = new PropertiesReference(FILES);
    GeneratedPage page = page("spring-properties");
    assertCurrent(
        page,
        part ->
            part.startsWith("@")
                ? properties.attributes(part.substring(1))
                : properties.table(part, page.parts()));
  }

  @Test
  void commandsAreCurrent() throws IOException {
    assertCurrent(page("command-line"), new CommandsReference()::part);
  }

  @Test
  void eachTableIsExplained() {
    List<String> explained =
        PageRow.of(file("docs/operation/stores.md")).stream()
            .filter(row -> row.head().equals("Table"))
            .flatMap(row -> row.names(0))
            .toList();
    List<String> created =
        FILES.stream()
            .filter(file -> file.isMain() && file.name().endsWith("-postgresql.sql"))
            .flatMap(script -> CREATED_TABLE.matcher(script.text()).results())
            .map(table -> table.group(1))
            .toList();
    assertEquals(new TreeSet<>(created), new TreeSet<>(explained));
  }

  @Test
  void versionsAreCurrent() throws IOException {
    VersionsReference versions =
        new VersionsReference(file("pom.xml"), file("scripts/long-tier.sh"));
    assertCurrent(
        page("supported-versions"),
        part ->
            part.equals("libraries")
                ? versions.libraries()
                : versions.springBoot(
                    file("spring-boot/pom.xml"), file("spring-boot/boot-4/pom.xml")));
  }

  private static void assertCurrent(GeneratedPage page, Function<String, String> generator)
      throws IOException {
    assertTrue(!page.parts().isEmpty(), () -> page.file() + " has no generated part");
    String current = page.text(generator);
    if ("true".equals(System.getenv(REGENERATE))) {
      Files.writeString(Repository.root().resolve(page.file().path()), current);
    } else {
      assertTrue(
          current.equals(page.file().text()),
          () -> page.file() + " is stale. Run " + REGENERATE + "=true ./verify ReferenceTest");
    }
  }

  private static GeneratedPage page(String name) {
    return new GeneratedPage(file("docs/reference/" + name + ".md"));
  }

  private static SourceFile file(String path) {
    return FILES.stream().filter(file -> file.path().equals(path)).findFirst().orElseThrow();
  }
}
