// SPDX-License-Identifier: Apache-2.0
/** Sees each use of a transaction's connection, so that a write can wait for the commit. */
@NullMarked
package io.bowline.jdbc.engine.sql.watch;

import org.jspecify.annotations.NullMarked;
