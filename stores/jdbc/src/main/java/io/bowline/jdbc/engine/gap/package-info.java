// SPDX-License-Identifier: Apache-2.0
/** How a gap store notices that another server answers. */
@NullMarked
package io.bowline.jdbc.engine.gap;

import org.jspecify.annotations.NullMarked;
