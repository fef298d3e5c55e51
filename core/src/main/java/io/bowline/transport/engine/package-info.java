// SPDX-License-Identifier: Apache-2.0
/** What surrounds every transport: late connecting, audits and connection metrics. */
@NullMarked
package io.bowline.transport.engine;

import org.jspecify.annotations.NullMarked;
