// SPDX-License-Identifier: Apache-2.0
/** Tests of the stores that detect loss: the gap store and the sent log. */
@NullMarked
package io.bowline.jdbc.gap;

import org.jspecify.annotations.NullMarked;
