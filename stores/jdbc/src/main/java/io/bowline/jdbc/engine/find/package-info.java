// SPDX-License-Identifier: Apache-2.0
/** Finds messages in all tables, for the command line. */
@NullMarked
package io.bowline.jdbc.engine.find;

import org.jspecify.annotations.NullMarked;
