// SPDX-License-Identifier: Apache-2.0
/** The marks of the sent log. */
@NullMarked
package io.bowline.jdbc.engine.sent;

import org.jspecify.annotations.NullMarked;
