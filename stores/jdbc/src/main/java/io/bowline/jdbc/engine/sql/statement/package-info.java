// SPDX-License-Identifier: Apache-2.0
/**
 * The parts of statements that are the same on all databases: lists of ids, keys and time limits.
 */
@NullMarked
package io.bowline.jdbc.engine.sql.statement;

import org.jspecify.annotations.NullMarked;
