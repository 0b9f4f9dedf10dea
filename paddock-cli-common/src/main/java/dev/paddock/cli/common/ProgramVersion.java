/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.net.URLConnection;
import java.util.jar.Attributes;
import picocli.CommandLine.IVersionProvider;

public final class ProgramVersion implements IVersionProvider {
  private static final String RESOURCE = "version.txt";

  @Override
  public String[] getVersion() throws IOException {
    URL resource = ProgramVersion.class.getResource(RESOURCE);
    if (resource == null) {
      throw new FileNotFoundException(RESOURCE);
    }
    URLConnection connection = resource.openConnection();
    try (InputStream stream = connection.getInputStream()) {
      String version = new String(stream.readAllBytes(), UTF_8).strip();
      String java = System.getProperty("java.version");
      return new String[] {
        "Paddock %s (Java %s) (commit %s)".formatted(version, java, commitOf(connection))
      };
    }
  }

  private static String commitOf(URLConnection resource) throws IOException {
    Attributes manifest = resource instanceof JarURLConnection jar ? jar.getMainAttributes() : null;
    String commit = manifest == null ? null : manifest.getValue("Build-Commit");
    return commit == null ? "unknown" : commit;
  }
}
