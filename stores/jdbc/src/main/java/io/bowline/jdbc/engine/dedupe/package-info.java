// SPDX-License-Identifier: Apache-2.0
/** The rows of the dedupe store: claimed and processed messages. */
@NullMarked
package io.bowline.jdbc.engine.dedupe;

import org.jspecify.annotations.NullMarked;
