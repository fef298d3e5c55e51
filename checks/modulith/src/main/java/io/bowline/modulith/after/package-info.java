// SPDX-License-Identifier: Apache-2.0
/** The shop after its move to Bowline. */
@NullMarked
package io.bowline.modulith.after;

import org.jspecify.annotations.NullMarked;
