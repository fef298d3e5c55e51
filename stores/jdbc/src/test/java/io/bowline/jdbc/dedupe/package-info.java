// SPDX-License-Identifier: Apache-2.0
/** Tests of the dedupe store. */
@NullMarked
package io.bowline.jdbc.dedupe;

import org.jspecify.annotations.NullMarked;
