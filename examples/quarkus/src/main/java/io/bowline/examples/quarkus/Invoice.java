// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;

/** What a customer is billed for. */
@Entity
public class Invoice {
  @Id @GeneratedValue long id;
  String item = "";

  static Invoice of(String item) {
    Invoice made = new Invoice();
    made.item = item;
    return made;
  }
}
