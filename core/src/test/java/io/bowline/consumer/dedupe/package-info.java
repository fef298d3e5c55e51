// SPDX-License-Identifier: Apache-2.0
/** Tests of consumers with a dedupe store or an inbox. */
@NullMarked
package io.bowline.consumer.dedupe;

import org.jspecify.annotations.NullMarked;
