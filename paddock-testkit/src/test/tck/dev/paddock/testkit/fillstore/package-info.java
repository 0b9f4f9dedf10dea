/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The conformance tests for the cache store. They are not published, because the store's interface
 * is internal. The test kit and each Redis client's module compile this folder with their tests.
 */
@NullMarked
package dev.paddock.testkit.fillstore;

import org.jspecify.annotations.NullMarked;
