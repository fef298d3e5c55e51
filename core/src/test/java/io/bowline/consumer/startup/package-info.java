// SPDX-License-Identifier: Apache-2.0
/** Tests of the warnings at the start of a consumer. */
@NullMarked
package io.bowline.consumer.startup;

import org.jspecify.annotations.NullMarked;
