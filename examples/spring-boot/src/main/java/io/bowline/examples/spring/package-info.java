// SPDX-License-Identifier: Apache-2.0
/** The reference service: a shop with JPA, Flyway, Actuator and a web API, for several replicas. */
@NullMarked
package io.bowline.examples.spring;

import org.jspecify.annotations.NullMarked;
