// SPDX-License-Identifier: Apache-2.0
/** Reads the rows of all lanes of a relay together, and decides when. */
@NullMarked
package io.bowline.outbox.engine.reading;

import org.jspecify.annotations.NullMarked;
