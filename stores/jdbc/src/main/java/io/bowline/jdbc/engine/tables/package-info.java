// SPDX-License-Identifier: Apache-2.0
/** What the tables hold, and the removal of rows that no store purges any more. */
@NullMarked
package io.bowline.jdbc.engine.tables;

import org.jspecify.annotations.NullMarked;
