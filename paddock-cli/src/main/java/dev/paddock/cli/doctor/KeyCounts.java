/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.redis.StoredForm;
import java.util.List;
import java.util.Map;

/**
 * The result of scanning one server's keys. The lists hold only the first few examples.
 *
 * @param found the number of Paddock's keys of each kind
 * @param looked the approximate number of keys scanned
 * @param endless keys that should have a TTL but have none
 * @param tooLong keys whose TTL is longer than Paddock would set
 * @param ending keys that have a TTL but must never expire
 * @param foreign keys of the wrong Redis type
 */
record KeyCounts(
    Map<StoredForm.Role, Long> found,
    long looked,
    long all,
    boolean complete,
    List<String> endless,
    long endlessCount,
    List<String> tooLong,
    long tooLongCount,
    List<String> ending,
    List<String> foreign) {}
