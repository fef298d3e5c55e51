// SPDX-License-Identifier: Apache-2.0
/** Runs a handler in the transaction that records its message. */
@NullMarked
package io.bowline.jdbc.engine.inbox;

import org.jspecify.annotations.NullMarked;
