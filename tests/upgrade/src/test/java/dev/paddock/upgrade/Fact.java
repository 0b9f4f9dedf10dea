/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.upgrade;

/**
 * Something that a program can rely on.
 *
 * @param name what the changelog must name if the fact changes, such as {@code Cache.get}
 * @param detail tells the facts of one name apart, such as the overloads of a method
 */
record Fact(String name, String detail) {}
