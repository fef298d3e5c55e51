// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;

/** What a customer has ordered. */
@Entity
public class Purchase {
  @Id @GeneratedValue long id;
  String item = "";

  static Purchase of(String item) {
    Purchase made = new Purchase();
    made.item = item;
    return made;
  }
}
