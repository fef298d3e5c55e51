// SPDX-License-Identifier: Apache-2.0
/** The stores in Jakarta transactions. */
@NullMarked
package io.bowline.jdbc.engine.jta;

import org.jspecify.annotations.NullMarked;
