// SPDX-License-Identifier: Apache-2.0
/** The calculation of gap reports, and their text and JSON. */
@NullMarked
package io.bowline.report.engine;

import org.jspecify.annotations.NullMarked;
