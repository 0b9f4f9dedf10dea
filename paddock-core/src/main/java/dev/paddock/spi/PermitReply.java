/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.List;

/**
 * The answer to a {@link PermitRequest}. The process now holds {@code allowed} permits or those it
 * reported, whichever is more.
 *
 * @param allowed it may start a load while fewer than this many run
 * @param permits the size in effect
 * @param processes how many processes use the limit; 0 if the store does not support load limits
 * @param againMillis when the answer may change without a notification
 * @param contended whether it must return unused permits immediately
 * @param foregroundWaiting whether callers wait in another process, so that no refresh may start
 * @param waits the tokens of the other processes
 */
public record PermitReply(
    int allowed,
    int permits,
    int processes,
    long againMillis,
    boolean contended,
    boolean foregroundWaiting,
    List<String> waits) {}
