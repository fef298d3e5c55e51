// SPDX-License-Identifier: Apache-2.0
/**
 * Admits messages and passes them to their lanes. Not an API. Each of these packages uses only
 * those after it: this one, {@code lane}, {@code send}, and {@code flow} or {@code metrics}.
 */
@NullMarked
package io.bowline.producer.engine;

import org.jspecify.annotations.NullMarked;
