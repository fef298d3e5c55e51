// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import picocli.CommandLine.IVersionProvider;

/** The version in this jar's manifest. */
final class ManifestVersionProvider implements IVersionProvider {
  @Override
  public String[] getVersion() {
    String version = Main.class.getPackage().getImplementationVersion();
    return new String[] {
      "bowline " + (version == null ? "(unknown: not run from its jar)" : version),
      "on Java " + System.getProperty("java.version")
    };
  }
}
