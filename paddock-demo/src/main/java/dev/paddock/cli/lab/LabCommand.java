/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.common.ProgramVersion;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "lab",
    description = {
      "Runs the demo's experiments on a real Redis and charts them live in your"
          + " browser, two runs side by side. Listens on 127.0.0.1 only.",
      ""
    },
    footer = {
      "",
      "The printed URL contains an access token.",
      "Ctrl-C stops the lab and every process that it started.",
      "",
      "Exit code: 0 on success, 1 if the server fails, 2 for invalid arguments."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    sortOptions = false)
public final class LabCommand implements Callable<Integer> {
  private static final int PORT_MAX = 65_535;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--port",
      paramLabel = "N",
      defaultValue = "0",
      description = "port on 127.0.0.1 (default: any free port)")
  private String port = "";

  @Option(
      names = "--settings",
      paramLabel = "TEXT",
      description = "initial settings: the part after # in a link to a run")
  private @Nullable String settings;

  @Option(names = "--open", description = "open the page in the default browser")
  private boolean open;

  @Override
  public Integer call() {
    int chosen = parsePort();
    String fragment = parseSettings();
    try (LabServer server = new LabServer(chosen)) {
      Runtime.getRuntime().addShutdownHook(new Thread(server::close, "paddock-lab-exit"));
      String uri = server.uri() + (fragment.isEmpty() ? "" : "#" + fragment);
      System.out.println("The lab is at " + uri);
      System.out.flush();
      System.err.println("Press Ctrl-C to stop.");
      if (open) {
        openBrowser(uri, System.err);
      }
      new CountDownLatch(1).await();
      return 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 1;
    } catch (IOException e) {
      System.err.println("The lab can't run: " + e.getMessage());
      return 1;
    }
  }

  /**
   * Opens the browser with the platform's command, because java.awt.Desktop would load all of AWT.
   */
  private static void openBrowser(String uri, PrintStream stderr) {
    String program =
        System.getProperty("os.name").startsWith("Mac")
            ? "open"
            : System.getProperty("os.name").startsWith("Windows") ? "explorer" : "xdg-open";
    try {
      new ProcessBuilder(program, uri)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      stderr.println("No browser could be opened: " + e.getMessage());
    }
  }

  private int parsePort() {
    try {
      int value = Integer.parseInt(port);
      if (value >= 0 && value <= PORT_MAX) {
        return value;
      }
    } catch (NumberFormatException e) {
      // Fall through to the usage error below.
    }
    throw usageError("--port: must be a whole number from 0 to 65535, is \"" + port + "\"");
  }

  private String parseSettings() {
    String text =
        settings == null ? "" : settings.startsWith("#") ? settings.substring(1) : settings;
    if (!text.matches("[A-Za-z0-9=&;:,._%-]*")) {
      throw usageError(
          "--settings: must be the part after # in a link to a run, is \"" + text + "\"");
    }
    return text;
  }

  private ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
