/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A cached object that takes about 5 kB as JSON, including the usual 200-byte value. */
@SuppressWarnings("ArrayRecordComponent") // Orders are never compared.
record Order(byte[] value, List<Item> items) {
  private static final int ITEMS = 50;

  record Item(long id, String name, int quantity, long priceCents, boolean inStock) {}

  static Order containing(byte[] value) {
    return containing(value, ITEMS);
  }

  static Order containing(byte[] value, int items) {
    return new Order(
        value,
        IntStream.range(0, items)
            .mapToObj(i ->
                new Item(100_000L + i, "Product in the catalog " + i, 1 + i % 3, 1_999L + i, true))
            .collect(Collectors.toCollection(ArrayList::new)));
  }
}
