/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** The actuator, the report, the startup summary and tracing. */
package dev.paddock.spring.boot.monitoring;
