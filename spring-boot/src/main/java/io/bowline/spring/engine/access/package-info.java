// SPDX-License-Identifier: Apache-2.0
/** The broker's address and login, from Bowline's or Spring Boot's properties. */
@NullMarked
package io.bowline.spring.engine.access;

import org.jspecify.annotations.NullMarked;
