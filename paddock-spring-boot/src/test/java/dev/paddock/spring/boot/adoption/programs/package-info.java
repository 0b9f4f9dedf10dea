/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Compares programs of nested calls and transactions with and without Paddock. {@code
 * RandomPrograms} draws each {@code Program}, and runs it on two {@code Application}s.
 */
@NullMarked
package dev.paddock.spring.boot.adoption.programs;

import org.jspecify.annotations.NullMarked;
