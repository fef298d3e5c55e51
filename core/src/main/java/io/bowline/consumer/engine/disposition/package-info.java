// SPDX-License-Identifier: Apache-2.0
/** Stage 6: retries, parks or dead-letters a message whose call has failed. Not an API. */
@NullMarked
package io.bowline.consumer.engine.disposition;

import org.jspecify.annotations.NullMarked;
