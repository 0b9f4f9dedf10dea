/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

/**
 * Records or queries the time of an invalidation; see {@link FillStore#changeLog}.
 *
 * @param records whether to record a change, instead of only reading
 * @param subject a hash of the key or cache; a change to subject 0 applies to all subjects
 * @param writer identifies a writer whose own changes the reply leaves out; 0 for none
 */
public record ChangeLogRequest(boolean records, long subject, long writer) {}
