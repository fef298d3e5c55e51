// SPDX-License-Identifier: Apache-2.0
/** Takes connections, and begins, repeats and ends transactions. */
@NullMarked
package io.bowline.jdbc.engine.sql.runner;

import org.jspecify.annotations.NullMarked;
