// SPDX-License-Identifier: Apache-2.0
/** Traffic that is not even: runs of one key, hot keys, a failing key, a slow link. */
@NullMarked
package io.bowline.benchmarks.uneven;

import org.jspecify.annotations.NullMarked;
