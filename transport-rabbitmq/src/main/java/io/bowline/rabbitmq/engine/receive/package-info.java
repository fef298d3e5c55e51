// SPDX-License-Identifier: Apache-2.0
/** A member of a group, with its share of the lanes, its prefetch and its acknowledgements. */
@NullMarked
package io.bowline.rabbitmq.engine.receive;

import org.jspecify.annotations.NullMarked;
