/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;
import java.util.concurrent.TimeUnit;

/**
 * A self-signed certificate and its private key, for testing TLS. It is generated with the JDK's
 * keytool, covers only 127.0.0.1, and is valid for two days.
 *
 * @since 0.1.0
 */
public final class SelfSignedCertificate {
  /** The password of {@link #store()}. */
  public static final String STORE_PASSWORD = "changeit";

  private static final String KEY_ALIAS = "redis";
  private static final long KEYTOOL_TIMEOUT_SECONDS = 60;
  private static final int PEM_COLUMNS = 64;

  private final Path folder;

  private SelfSignedCertificate(Path folder) {
    this.folder = folder;
  }

  /**
   * Generates a certificate.
   *
   * @throws IllegalStateException if keytool fails; the message includes its output
   * @throws UncheckedIOException if a file can't be written
   */
  public static SelfSignedCertificate in(Path folder) {
    SelfSignedCertificate made = new SelfSignedCertificate(folder);
    try {
      made.generateKeyStore();
      KeyStore keys = KeyStore.getInstance("PKCS12");
      try (InputStream in = Files.newInputStream(made.store())) {
        keys.load(in, STORE_PASSWORD.toCharArray());
      }
      byte[] key = keys.getKey(KEY_ALIAS, STORE_PASSWORD.toCharArray()).getEncoded();
      writePem(made.key(), "PRIVATE KEY", key);
      writePem(made.certificate(), "CERTIFICATE", keys.getCertificate(KEY_ALIAS).getEncoded());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot read the key store that keytool generated", e);
    }
    return made;
  }

  private void generateKeyStore() throws IOException {
    Path log = folder.resolve("keytool.log");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                KEY_ALIAS,
                "-keyalg",
                "RSA",
                "-keysize",
                "2048",
                "-dname",
                "CN=paddock-test",
                "-ext",
                "SAN=ip:127.0.0.1",
                "-validity",
                "2",
                "-storetype",
                "PKCS12",
                "-keystore",
                store().toString(),
                "-storepass",
                STORE_PASSWORD)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      if (!keytool.waitFor(KEYTOOL_TIMEOUT_SECONDS, TimeUnit.SECONDS) || keytool.exitValue() != 0) {
        throw new IllegalStateException("keytool failed: " + Files.readString(log, UTF_8));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for keytool", e);
    } finally {
      keytool.destroyForcibly();
    }
  }

  private static void writePem(Path file, String type, byte[] der) throws IOException {
    String body = Base64.getMimeEncoder(PEM_COLUMNS, new byte[] {'\n'}).encodeToString(der);
    Files.writeString(
        file, "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n", UTF_8);
  }

  /** Returns the certificate's PEM file, for the server to present and the client to trust. */
  public Path certificate() {
    return folder.resolve("cert.pem");
  }

  /** Returns the PEM file with the unencrypted private key. */
  public Path key() {
    return folder.resolve("key.pem");
  }

  /**
   * Returns a PKCS12 file with the certificate and the key, protected by {@link #STORE_PASSWORD}. A
   * JVM can use it as its trust store.
   */
  public Path store() {
    return folder.resolve("keys.p12");
  }
}
