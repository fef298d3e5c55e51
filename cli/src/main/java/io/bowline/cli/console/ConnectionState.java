// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

/** The console's connection to its broker, as each page shows it. */
enum ConnectionState {
  CONNECTING("connecting", "none"),
  CONNECTED("connected", "good"),
  CUT_OFF("cut off", "bad");

  final String label;
  final String styleClass;

  ConnectionState(String label, String styleClass) {
    this.label = label;
    this.styleClass = styleClass;
  }
}
