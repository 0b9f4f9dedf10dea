/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import java.util.List;

/** The users of a test cluster that requires a login. Each user's password is its name. */
final class EtcdUsers {
  static final ByteSequence ROOT = ByteSequence.from("root", UTF_8);
  static final ByteSequence APP = ByteSequence.from("app", UTF_8);

  private EtcdUsers() {}

  /** Adds both users, gives {@link #APP} access to the locks' keys and enables authentication. */
  static void requireLogin(EtcdCluster cluster, Permission.Type appAccess) {
    String endpoint = "http://127.0.0.1:" + cluster.members().get(0).port();
    try (Client anonymous = Client.builder().endpoints(endpoint).build()) {
      Auth auth = anonymous.getAuthClient();
      for (ByteSequence user : List.of(ROOT, APP)) {
        auth.userAdd(user, user).join();
        auth.roleAdd(user).join();
        auth.userGrantRole(user, user).join();
      }
      auth.roleGrantPermission(APP, LeaseRecord.key(""), LeaseRecord.key("~"), appAccess).join();
      auth.authEnable().join();
    }
  }
}
