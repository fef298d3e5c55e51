// SPDX-License-Identifier: Apache-2.0
/** The tables, indexes and settings that a store needs, and their checks. */
@NullMarked
package io.bowline.jdbc.engine.sql.schema;

import org.jspecify.annotations.NullMarked;
