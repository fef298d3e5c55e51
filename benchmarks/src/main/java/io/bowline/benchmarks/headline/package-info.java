// SPDX-License-Identifier: Apache-2.0
/** The command that renews the published results and the table in the README. */
@NullMarked
package io.bowline.benchmarks.headline;

import org.jspecify.annotations.NullMarked;
