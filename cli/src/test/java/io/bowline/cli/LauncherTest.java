// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** When the archive's launcher makes and uses an AOT cache, with a script in the place of Java. */
@EnabledOnOs(OS.LINUX)
final class LauncherTest {
  private static final String JAVA =
      """
      #!/bin/sh
      case $* in
        *AOTMode=record*) { echo "training $*"; env; } >>"$JAVA_HOME/trainings"; echo noise ;;
        *AOTMode=create*) echo cache >new; . "$JAVA_HOME/while-writing" ;;
        *AOTMode=on*) ;;
        *) echo "$$ $*"; cat; exit 4 ;;
      esac
      """;

  private final Installation installed;

  LauncherTest(@TempDir Path folder) throws IOException {
    installed = new Installation(folder);
    installed.writeScript("jdk/bin/java", JAVA);
    installed.writeScript("jdk/while-writing", "");
    installed.writeScript("jdk/trainings", "");
    installed.environment.put("JAVA_HOME", installed.folder + "/jdk");
    Files.writeString(installed.jar, "jar");
  }

  @Test
  void theSecondRunMakesTheCacheAndTheThirdUsesIt() throws IOException {
    assertFalse(usesCache());
    assertEquals(0, trainings());
    assertFalse(usesCache());
    assertTrue(usesCache());
    assertEquals(1, trainings());
    assertEquals(1, installed.files().size());
  }

  @Test
  void theCommandKeepsItsProcessInputAndStatus() throws IOException {
    for (int run = 0; run < 3; run++) {
      Process process = installed.start("send");
      process.getOutputStream().write("body".getBytes(UTF_8));
      Result result = Installation.finish(process);
      installed.awaitBackground();
      assertEquals(4, result.status());
      assertTrue(result.out().matches(process.pid() + " .* send\nbody"), result.out());
      assertEquals("", result.err());
    }
  }

  @Test
  void theTrainingGetsNothingOfTheUser() throws IOException {
    installed.environment.put("BOWLINE_PASSWORD", "s3cret");
    installed.environment.put("BOWLINE_OPTS", "-Dpassword=s3cret");
    installed.environment.put("JAVA_TOOL_OPTIONS", "-Dpassword=s3cret");
    usesCache();
    installed.run("topics", "rabbitmq://me:s3cret@host");
    assertEquals(1, trainings());
    assertFalse(Files.readString(installed.folder.resolve("jdk/trainings")).contains("s3cret"));
  }

  @Test
  void simultaneousRunsTrainOnce() throws IOException {
    usesCache();
    for (Process process : List.of(installed.start(), installed.start(), installed.start())) {
      Installation.finish(process);
    }
    installed.awaitBackground();
    assertEquals(1, trainings());
    assertTrue(usesCache());
  }

  @Test
  void aFailedTrainingLeavesNoFileAndIsNotRepeatedAtOnce() throws IOException {
    installed.writeScript("jdk/while-writing", "echo 'No space left on device' >&2; exit 1");
    assertFalse(usesCacheAtThirdRun());
    assertEquals(List.of(), installed.files());
    assertEquals(1, trainings());
  }

  @Test
  void whatAKilledTrainingWroteIsNotUsedAndIsReplacedLater() throws IOException {
    installed.writeScript("jdk/while-writing", "kill -9 $PPID");
    assertFalse(usesCacheAtThirdRun());

    installed.writeScript("jdk/while-writing", "");
    Files.setLastModifiedTime(
        installed.files().getFirst().resolveSibling("."), FileTime.fromMillis(0));
    assertFalse(usesCache());
    assertTrue(usesCache());
  }

  @Test
  void anotherJarOrJavaGetsAnotherCache() throws IOException {
    assertTrue(usesCacheAtThirdRun());
    Files.writeString(installed.jar, "another jar");
    assertFalse(usesCache());
    assertTrue(usesCacheAtThirdRun());
    installed.writeScript("jdk/bin/java", JAVA + "# updated\n");
    assertFalse(usesCache());
  }

  @Test
  void anOldCacheIsMadeAgain() throws IOException {
    assertTrue(usesCacheAtThirdRun());
    Files.setLastModifiedTime(installed.files().getFirst(), FileTime.fromMillis(0));
    assertFalse(usesCache());
    assertTrue(usesCache());
  }

  @Test
  void threeCachesAreKept() throws IOException {
    for (int release = 1; release <= 5; release++) {
      Files.writeString(installed.jar, "x".repeat(release));
      usesCache();
    }
    try (Stream<Path> caches = Files.list(installed.home.resolve(".cache/bowline"))) {
      assertEquals(3, caches.count());
    }
  }

  @Test
  void aCacheThatOthersCouldReplaceIsNotUsed() throws IOException {
    assertTrue(usesCacheAtThirdRun());
    Path cache = installed.files().getFirst();
    for (int depth = installed.home.getNameCount(); depth < cache.getNameCount(); depth++) {
      Path folder = Path.of("/").resolve(cache.subpath(0, depth));
      for (String permissions : List.of("rwxrwx---", "rwx---rwx", "rwx------")) {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString(permissions));
        assertEquals(permissions.equals("rwx------"), usesCache(), folder + " " + permissions);
      }
    }
  }

  @Test
  void itRunsWithoutAFolderForTheCache() throws IOException {
    Path missing = installed.folder.resolve("missing");
    for (String home : List.of("", missing.toString(), installed.jar.toString())) {
      installed.environment.put("HOME", home);
      assertFalse(usesCacheAtThirdRun());
    }
    assertFalse(Files.exists(missing));
    assertEquals(0, trainings());
  }

  @Test
  void nothingIsTrainedUnderAMemoryLimit() throws IOException {
    Files.createFile(installed.home.resolve("memory-limit"));
    assertFalse(usesCacheAtThirdRun());
    assertEquals(0, trainings());
  }

  @Test
  void theUsersOwnOptionsForClassSharingWin() throws IOException {
    assertTrue(usesCacheAtThirdRun());
    for (String option :
        List.of("-Xshare:off", "-XX:SharedArchiveFile=a", "-XX:AOTMode=off", "@a")) {
      installed.environment.put("JDK_JAVA_OPTIONS", option);
      assertFalse(usesCache(), option);
    }
  }

  private boolean usesCacheAtThirdRun() throws IOException {
    usesCache();
    usesCache();
    return usesCache();
  }

  private boolean usesCache() throws IOException {
    Result result = installed.run("topics");
    assertEquals(4, result.status(), result.err());
    assertEquals("", result.err());
    return result.out().contains("-XX:AOTCache=");
  }

  private long trainings() throws IOException {
    return Files.readAllLines(installed.folder.resolve("jdk/trainings")).stream()
        .filter(line -> line.startsWith("training "))
        .count();
  }
}
