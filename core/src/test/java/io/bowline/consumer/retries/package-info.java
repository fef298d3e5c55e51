// SPDX-License-Identifier: Apache-2.0
/** Tests of attempts, back-offs and postponed messages. */
@NullMarked
package io.bowline.consumer.retries;

import org.jspecify.annotations.NullMarked;
