/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import java.util.List;

/**
 * The reply to a {@link PermitRequest}. The process now holds {@code allowed} permits or the number
 * that it reported holding, whichever is greater.
 *
 * @param allowed how many loads the process may run at once; any excess loads may finish
 * @param permits the size of the limit in effect
 * @param processes how many processes use the limit; at least 1
 * @param againMillis the delay after which the reply may change without a notification
 * @param contended whether the process must return unused permits immediately
 * @param foregroundWaiting whether callers are waiting in another process, in which case no refresh
 *     may start
 * @param waits the {@link PermitRequest#waits()} tokens of the other processes
 */
public record PermitReply(
    int allowed,
    int permits,
    int processes,
    long againMillis,
    boolean contended,
    boolean foregroundWaiting,
    List<String> waits) {}
