// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every file of the repository keeps the rules; there is no list of exceptions. */
final class SourceRulesTest {
  private static final List<SourceFile> FILES = Repository.files();

  @Test
  void theRepositoryIsSeen() {
    List<String> modules = FILES.stream().map(SourceFile::module).distinct().toList();
    Stream.of(
            "core",
            "testing/testkit",
            "transport-kafka",
            "examples",
            "checks/conventions",
            "testing/servers/kafka")
        .forEach(module ->
            assertTrue(
                modules.contains(module),
                () -> "No sources of " + module + " in " + Repository.root()));
  }

  @Test
  void javadocStandsAlone() {
    holds(DocRules::references);
  }

  @Test
  void sealedTypesAreSwitchedOver() {
    holds(new SealedTypeRules(FILES)::chainsOfTests);
  }

  @Test
  void theEndsOfListsAreNamed() {
    holds(CallRules::endsOfLists);
  }

  @Test
  void coreTakesTimeAndChanceFromOutside() {
    holds(CallRules::timeAndChance);
  }

  @Test
  void storesTakeTimeFromTheirServers() {
    holds(CallRules::timeOfStores);
  }

  @Test
  void nothingSleeps() {
    holds(CallRules::sleeping);
  }

  @Test
  void testsWaitWithOneLimit() {
    holds(CallRules::timeLimits);
  }

  @Test
  void randomTestsCanBeRepeated() {
    holds(SeedRules::chance);
  }

  @Test
  void randomTestsShowTheirSeed() {
    holds(SeedRules::reporting);
  }

  @Test
  void nothingPrintsStackTraces() {
    holds(CallRules::stackTraces);
  }

  @Test
  void librariesDoNotEndTheProgram() {
    holds(CallRules::exits);
  }

  @Test
  void librariesLogInsteadOfPrinting() {
    holds(CallRules::printing);
  }

  @Test
  void noFileHasAnAuthorTag() {
    holds(DocRules::authors);
  }

  @Test
  void publicTypesAreDocumented() {
    holds(DocRules::publicTypes);
  }

  @Test
  void publicMethodsAreDocumented() {
    holds(DocRules::publicMethods);
  }

  @Test
  void noPathOfOneMachineIsReported() {
    holds(TextRules::machinePaths);
  }

  @Test
  void noRegistryIsNamed() {
    holds(TextRules::registries);
  }

  @Test
  void everyPackageSaysWhatItIs() {
    Findings.none(PackageRules.sentences(FILES));
  }

  @Test
  void everyPackageHasOneModule() {
    Findings.none(PackageRules.splits(FILES));
  }

  private static void holds(Rule rule) {
    Findings.none(FILES.stream().flatMap(rule::check));
  }
}
