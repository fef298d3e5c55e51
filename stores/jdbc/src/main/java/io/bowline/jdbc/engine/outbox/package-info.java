// SPDX-License-Identifier: Apache-2.0
/** The rows, lanes and parked keys of an outbox. */
@NullMarked
package io.bowline.jdbc.engine.outbox;

import org.jspecify.annotations.NullMarked;
