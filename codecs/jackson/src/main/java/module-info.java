// SPDX-License-Identifier: Apache-2.0
/** A codec for JSON. Open the packages of your value types to {@code tools.jackson.databind}. */
module io.bowline.codec.jackson {
  requires transitive io.bowline.core;
  requires transitive tools.jackson.databind;

  exports io.bowline.codec.jackson;
}
