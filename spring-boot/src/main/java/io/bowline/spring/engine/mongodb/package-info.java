// SPDX-License-Identifier: Apache-2.0
/** The stores in the transactions of Spring Data MongoDB. Only this package needs its classes. */
@NullMarked
package io.bowline.spring.engine.mongodb;

import org.jspecify.annotations.NullMarked;
