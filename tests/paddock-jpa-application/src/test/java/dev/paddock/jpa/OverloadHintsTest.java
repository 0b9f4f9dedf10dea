/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;

import com.mongodb.MongoException;
import com.mysql.cj.MysqlConnection;
import com.mysql.cj.Session;
import com.mysql.cj.jdbc.JdbcConnection;
import com.mysql.cj.protocol.ServerSession;
import dev.paddock.spring.boot.internal.aot.PaddockRuntimeHints;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.r2dbc.spi.R2dbcException;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.Test;
import org.mariadb.jdbc.client.Context;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.beans.BeanUtils;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionSystemException;

/**
 * Tests the native-image hints for overload detection and MySQL's drivers. Only this module has all
 * the libraries that Paddock calls by reflection.
 */
final class OverloadHintsTest {
  private final RuntimeHints hints = new RuntimeHints();

  OverloadHintsTest() {
    BeanUtils.instantiateClass(PaddockRuntimeHints.class)
        .registerHints(hints, getClass().getClassLoader());
  }

  @Test
  void nativeImage_canTellWhetherAWaitingSessionHoldsAConnection() {
    assertThat(hints)
        .matches(reflection().onType(ConnectionHolder.class))
        .matches(reflection().onType(EntityManagerHolder.class))
        .matches(reflection().onType(EntityManager.class))
        .matches(reflection().onType(SessionImplementor.class));
  }

  @Test
  void nativeImage_canTellWhetherAMySqlTransactionHasBegun() {
    assertThat(hints)
        .matches(reflection().onType(JdbcConnection.class))
        .matches(reflection().onMethodInvocation(MysqlConnection.class, "getSession"))
        .matches(reflection().onMethodInvocation(Session.class, "getServerSession"))
        .matches(reflection().onMethodInvocation(ServerSession.class, "inTransactionOnServer"))
        .matches(reflection().onMethodInvocation(org.mariadb.jdbc.Connection.class, "getContext"))
        .matches(reflection().onMethodInvocation(Context.class, "getServerStatus"));
  }

  @Test
  void nativeImage_canCreateBlankExceptionsForWaiters() throws NoSuchMethodException {
    assertThat(hints)
        .matches(reflection().onMethodInvocation(Status.Code.class, "toStatus"))
        .matches(
            reflection()
                .onConstructorInvocation(QueryTimeoutException.class.getConstructor(String.class)));
  }

  @Test
  void nativeImage_canCallTheGettersThatRecognizeAnOverload() {
    assertThat(hints)
        .matches(reflection().onMethodInvocation(SQLException.class, "getSQLState"))
        .matches(reflection().onMethodInvocation(R2dbcException.class, "getSqlState"))
        .matches(reflection().onMethodInvocation(MongoException.class, "getCode"))
        .matches(reflection().onMethodInvocation(StatusException.class, "getStatus"))
        .matches(reflection().onMethodInvocation(StatusRuntimeException.class, "getStatus"))
        .matches(reflection().onMethodInvocation(Status.class, "getCode"))
        .matches(
            reflection()
                .onMethodInvocation(TransactionSystemException.class, "getApplicationException"));
  }
}
