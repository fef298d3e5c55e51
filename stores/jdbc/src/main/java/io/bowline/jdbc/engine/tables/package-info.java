// SPDX-License-Identifier: Apache-2.0
/** The sizes of the tables, and the removal of rows that no store purges any more. */
@NullMarked
package io.bowline.jdbc.engine.tables;

import org.jspecify.annotations.NullMarked;
