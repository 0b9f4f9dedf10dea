/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import io.lettuce.core.SslOptions;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.function.Consumer;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The certificates for TLS: PEM files as for {@code redis-cli}, or else the JVM's key store and
 * trust store. Lettuce finds the trust store by itself, but ignores the key store.
 */
public record Certificates(@Nullable File cert, @Nullable File key, @Nullable File cacert) {
  /** Uses only the JVM's stores. */
  public static final Certificates OF_JVM = new Certificates(null, null, null);

  public Certificates {
    if ((cert == null) != (key == null)) {
      throw new IllegalArgumentException("pass both --cert and --key, or neither");
    }
  }

  SslOptions toSslOptions() {
    restorePassword("javax.net.ssl.keyStorePassword", "PADDOCK_KEY_STORE_PASSWORD");
    restorePassword("javax.net.ssl.trustStorePassword", "PADDOCK_TRUST_STORE_PASSWORD");
    SslOptions.Builder options = SslOptions.builder();
    String keyStore = System.getProperty("javax.net.ssl.keyStore", "");
    if (cert != null) {
      requireReadable(
          "--cert must name a readable PEM certificate", context -> context.trustManager(cert));
      requireReadable(
          "--key must name a readable PEM key in unencrypted PKCS #8; convert any other with"
              + " openssl pkcs8 -topk8 -nocrypt",
          context -> context.keyManager(cert, key));
      options.keyManager(cert, key, null);
    } else if (!keyStore.isEmpty()) {
      options.keyManager(readKeyStore(keyStore));
    }
    if (cacert != null) {
      requireReadable(
          "--cacert must name a readable PEM certificate", context -> context.trustManager(cacert));
      options.trustManager(cacert);
    }
    return options.build();
  }

  /** Takes back a password that the launcher has hidden; see {@code store-passwords.sh}. */
  private static void restorePassword(String property, String variable) {
    String password = System.getenv(variable);
    if (password != null) {
      System.setProperty(property, password);
    }
  }

  /** Lets Netty parse a file now. Lettuce would do so only while connecting, and name no option. */
  private static void requireReadable(String message, Consumer<SslContextBuilder> read) {
    try {
      read.accept(SslContextBuilder.forClient());
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(message, e);
    }
  }

  private static KeyManagerFactory readKeyStore(String file) {
    String type = System.getProperty("javax.net.ssl.keyStoreType", KeyStore.getDefaultType());
    char[] password = System.getProperty("javax.net.ssl.keyStorePassword", "").toCharArray();
    // NONE is the JVM's name for a store without a file, such as a smart card.
    try (InputStream content = file.equals("NONE") ? null : new FileInputStream(file)) {
      KeyStore store = KeyStore.getInstance(type);
      store.load(content, password);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, password);
      return keys;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(
          "cannot read the key store ("
              + e.getMessage()
              + "): check javax.net.ssl.keyStore and javax.net.ssl.keyStorePassword",
          e);
    }
  }
}
