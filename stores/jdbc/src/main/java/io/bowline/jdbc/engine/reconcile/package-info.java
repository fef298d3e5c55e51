// SPDX-License-Identifier: Apache-2.0
/** The queries by which {@code bowline reconcile} compares an outbox with an inbox. */
@NullMarked
package io.bowline.jdbc.engine.reconcile;

import org.jspecify.annotations.NullMarked;
