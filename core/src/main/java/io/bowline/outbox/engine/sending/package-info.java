// SPDX-License-Identifier: Apache-2.0
/** Sends the rows of a relay in the order of their keys, past destinations that fail. */
@NullMarked
package io.bowline.outbox.engine.sending;

import org.jspecify.annotations.NullMarked;
