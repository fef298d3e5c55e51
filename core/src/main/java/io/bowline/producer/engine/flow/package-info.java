// SPDX-License-Identifier: Apache-2.0
/** Limits what is handed to the transport. Not an API: it may change in every version. */
@NullMarked
package io.bowline.producer.engine.flow;

import org.jspecify.annotations.NullMarked;
