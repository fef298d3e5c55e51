// SPDX-License-Identifier: Apache-2.0
/** Dialects, transactions and statements, which all stores share. */
@NullMarked
package io.bowline.jdbc.engine.sql;

import org.jspecify.annotations.NullMarked;
