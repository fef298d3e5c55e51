// SPDX-License-Identifier: Apache-2.0
/** Runs the last release beside this version. */
@NullMarked
package io.bowline.compatibility;

import org.jspecify.annotations.NullMarked;
