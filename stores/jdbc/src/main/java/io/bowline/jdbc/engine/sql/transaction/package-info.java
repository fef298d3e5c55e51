// SPDX-License-Identifier: Apache-2.0
/** One open transaction: its statements, and the proof that user code has not ended it. */
@NullMarked
package io.bowline.jdbc.engine.sql.transaction;

import org.jspecify.annotations.NullMarked;
