// SPDX-License-Identifier: Apache-2.0
/** Deletes the confirmed rows of all lanes of a relay together. */
@NullMarked
package io.bowline.outbox.engine.deleting;

import org.jspecify.annotations.NullMarked;
