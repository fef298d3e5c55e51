// SPDX-License-Identifier: Apache-2.0
/** Deletes expired rows in the background. */
@NullMarked
package io.bowline.jdbc.engine.sql.purge;

import org.jspecify.annotations.NullMarked;
