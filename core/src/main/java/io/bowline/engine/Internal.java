// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type or member of an exported package that is public only for Bowline's own modules. It
 * is not API, and may change in any release. The comparison with released jars reads this mark,
 * since it cannot see the Javadoc, from which the same elements are hidden.
 */
@Retention(RetentionPolicy.CLASS)
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.CONSTRUCTOR, ElementType.FIELD})
public @interface Internal {}
