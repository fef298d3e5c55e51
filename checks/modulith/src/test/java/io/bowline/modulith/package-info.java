// SPDX-License-Identifier: Apache-2.0
/** The move from Spring Modulith, as the manual describes it. */
@NullMarked
package io.bowline.modulith;

import org.jspecify.annotations.NullMarked;
