// SPDX-License-Identifier: Apache-2.0
/** Registration of meters, and observations that cannot fail the observed work. */
@NullMarked
package io.bowline.telemetry.engine;

import org.jspecify.annotations.NullMarked;
