// SPDX-License-Identifier: Apache-2.0
/** The kinds of failures that the stages distinguish. Not an API. */
@NullMarked
package io.bowline.consumer.engine.failure;

import org.jspecify.annotations.NullMarked;
