// SPDX-License-Identifier: Apache-2.0
/** What each database must provide: its SQL, its transactions, its errors and its settings. */
@NullMarked
package io.bowline.jdbc.engine.sql.dialect;

import org.jspecify.annotations.NullMarked;
