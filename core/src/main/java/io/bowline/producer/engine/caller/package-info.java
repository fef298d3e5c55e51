// SPDX-License-Identifier: Apache-2.0
/** What ties a direct send to the handler, the transaction and the JVM of its caller. */
@NullMarked
package io.bowline.producer.engine.caller;

import org.jspecify.annotations.NullMarked;
