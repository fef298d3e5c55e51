// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A shop that was written for the last release, and what its team does to change the version. */
interface ReleasedService {
  /** Writes its project, and prepares its empty database, as the manual of that release says. */
  void install() throws IOException;

  /** Takes the steps of the page about upgrades, except for the change of version. */
  void prepareUpgrade();

  String mainClass();

  /** The address of its database, with the service's login. */
  String databaseAddress();

  /** What a deployment gives each replica. */
  List<String> arguments();

  /** A query for the orders, sorted by their customers and then by their commits. */
  String ordersQuery();

  /** A query that has the same rows if each order was billed once and in order. */
  String invoicesQuery();

  /** A file or folder of the last release's repository. */
  static Path released(String path) {
    return ReleasedBuild.requireFolder().resolve("sources").resolve(path);
  }

  /** Fails unless the page about upgrades has these words. */
  static void requireStep(String words) {
    assertTrue(
        Manual.page("operation/upgrading.md").contains(words),
        () -> "upgrading.md does not say: " + words);
  }
}
