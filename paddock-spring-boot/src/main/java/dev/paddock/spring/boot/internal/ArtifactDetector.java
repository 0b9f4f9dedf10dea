/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

public final class ArtifactDetector {
  public static final String ADOPT_MARKER_FILE = "META-INF/paddock/adopt";
  public static final String MANAGER_MARKER_FILE = "META-INF/paddock/manager";

  private ArtifactDetector() {}

  public static boolean hasOnlyAdoptArtifact(ClassLoader loader) {
    return loader.getResource(ADOPT_MARKER_FILE) != null
        && loader.getResource(MANAGER_MARKER_FILE) == null;
  }
}
