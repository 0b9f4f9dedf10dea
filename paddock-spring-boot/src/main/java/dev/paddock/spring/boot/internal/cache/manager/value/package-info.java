/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The field-by-field form of cached values. Internal: not part of the public API.
 *
 * <p>{@code TreeWriter} turns a value into a tree of JSON types and {@code TreeReader} turns it
 * back. Neither depends on a Jackson version. A Jackson mapper would need custom code for cycles,
 * immutable collections, comparators and missing constructors, and checking that a copy is exact
 * needs a walk over the fields anyway. A binary serializer would add a dependency, and a format
 * that operators cannot read. It would still need that check and the list of allowed classes.
 * Storing a value walks it several times, whereas a hit decodes it once.
 *
 * <p>A value is normally stored as a type name and ordinary JSON. The tree is used only if that
 * would not restore it exactly. The type name keeps Spring's untyped {@code get(key)} from reading
 * the wrong type. It costs about 30 bytes, and renaming a class turns its values into misses.
 * Allowed classes come from method signatures, because a configured list would drift, and default
 * typing would let anyone who can write to Redis choose code to run.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.manager.value;

import org.jspecify.annotations.NullMarked;
