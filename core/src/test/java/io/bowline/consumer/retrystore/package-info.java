// SPDX-License-Identifier: Apache-2.0
/** Tests of consumers with a retry store. */
@NullMarked
package io.bowline.consumer.retrystore;

import org.jspecify.annotations.NullMarked;
