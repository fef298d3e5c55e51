// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;

interface Customers extends JpaRepository<Customer, String> {
  @Modifying
  @Query("update Customer set orders = orders + 1 where name = :name")
  void countOrder(String name);
}
