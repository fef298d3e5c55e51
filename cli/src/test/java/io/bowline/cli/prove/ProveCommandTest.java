// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.terminal.CliSecretMasker;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.servers.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bad input and the report, without a broker. */
final class ProveCommandTest {
  private final Path folder;
  private final String nowhere =
      "rabbitmq://user:s3cret-word@127.0.0.1:" + FreePorts.take(1).getFirst();

  ProveCommandTest(@TempDir Path folder) {
    this.folder = folder;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--rate=0",
        "--keys=1",
        "--size=-1",
        "--members=0",
        "--lanes=0",
        "--properties-file=/dev/null",
        "--batch=0",
        "--duration=15d",
        "--prefix=a/b",
        "--store=jdbc:h2:mem:a"
      })
  void aWrongOptionIsNamedBeforeAnythingIsCreated(String option) {
    Result result = Shell.run("prove", nowhere, option, "--out=" + folder.resolve("new"));
    assertEquals(ExitStatus.WRONG_USAGE, result.status(), result::toString);
    assertTrue(result.err().contains(option.replaceFirst("=.*", "")), result::toString);
    assertFalse(Files.exists(folder.resolve("new")));
  }

  @Test
  void anEarlierReportIsNotOverwritten() throws IOException {
    Path page = Files.writeString(folder.resolve("report.html"), "earlier");
    assertEquals(
        ExitStatus.WRONG_USAGE,
        Shell.run("prove", nowhere, "--timeout=1s", "--out=" + folder).status());
    assertEquals("earlier", Files.readString(page));
  }

  @Test
  void anAbsentBrokerIsInconclusiveAndHasAReport() throws IOException {
    Result result = Shell.run("prove", nowhere, "--timeout=1s", "--json", "--out=" + folder);
    assertEquals(ExitStatus.INCONCLUSIVE, result.status(), result::toString);
    assertEquals(
        result.json(), new ObjectMapper().readTree(folder.resolve("report.json").toFile()));
    assertEquals(Set.of("UNCHECKED"), Set.copyOf(result.json().findValuesAsText("state")));
    assertTrue(
        Files.readString(folder.resolve("report.html")).contains("The broker was not reached"));
  }

  @Test
  void textsStayTextAndLoseTheirSecrets() {
    CliSecretMasker secrets = new CliSecretMasker();
    secrets.addSecretsInArguments(List.of(nowhere));
    ProofReport report = new ProofReport(secrets, Map.of(), "rabbitmq", false);
    String text = "<b>s3cret-word";
    report.addEvent(text);
    report.markIncomplete(text);
    report.addCleanupFailure(text);
    report.addVersion("database", "<b>");
    String page = report.toHtml();
    assertEquals(3, Pattern.compile("&lt;b&gt;\\*\\*\\*").matcher(page).results().count());
    assertFalse(Pattern.compile("<b>|s3cret|src=|href=|url\\(").matcher(page).find(), page);
    assertFalse(report.toJson().toString().contains("s3cret"));
  }
}
