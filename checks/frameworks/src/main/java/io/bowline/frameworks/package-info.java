// SPDX-License-Identifier: Apache-2.0
/** The tests that a shop must pass, whichever framework it is written with. */
@NullMarked
package io.bowline.frameworks;

import org.jspecify.annotations.NullMarked;
