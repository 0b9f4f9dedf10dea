/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import dev.paddock.simulation.traffic.TrafficShape.CacheKind;

/** The ways in which a round of the {@code staleness} world changes a row and removes its value. */
enum WriteKind {
  EVICTION("an eviction, and the source lags"),
  CLEAR("a clear, and the source lags"),
  OLD_SNAPSHOT("an eviction, and readers on an old snapshot"),
  UNMANAGED_TRANSACTION("an eviction in a transaction outside Spring"),
  TRANSACTION("an eviction in a transaction that reads the row"),
  BULK_EDIT("an eviction in a long transaction"),
  OWN_DELETE("a delete on the own client, and the source lags"),
  OWN_DELETE_IN_TRANSACTION("a delete on the own client, in a transaction"),
  LISTING("a listing and a delete, and the source lags"),
  UNSEEN_DELETE("an unseen delete before the commit"),
  UNSEEN_DELETES("unseen deletes in a row"),
  UNSEEN_DELETE_IN_TRANSACTION("an unseen delete in a transaction"),
  UNSEEN_DELETE_OF_MISSING_KEY("an unseen delete of a key that is not cached"),
  UNSEEN_DELETE_AFTER_DELETE("the same, soon after an unseen delete of its value");

  final String text;

  WriteKind(String text) {
    this.text = text;
  }

  boolean appliesTo(CacheKind cache) {
    return switch (cache) {
      case ADOPTED -> true;
      case CONFIRMING -> deletesMissingKey();
      case OWN -> compareTo(UNMANAGED_TRANSACTION) <= 0;
    };
  }

  /** Returns whether the write leaves no trace in Redis. Only confirming every load covers it. */
  boolean deletesMissingKey() {
    return this == UNSEEN_DELETE_OF_MISSING_KEY || this == UNSEEN_DELETE_AFTER_DELETE;
  }

  /**
   * Returns whether the key must have a value, because the delete would otherwise leave no trace.
   */
  boolean needsCachedKey() {
    return compareTo(UNSEEN_DELETE) >= 0 && this != UNSEEN_DELETE_OF_MISSING_KEY;
  }
}
