// SPDX-License-Identifier: Apache-2.0
/** Starting and stopping connections, producers and relays with the application. */
@NullMarked
package io.bowline.spring.engine.lifecycle;

import org.jspecify.annotations.NullMarked;
