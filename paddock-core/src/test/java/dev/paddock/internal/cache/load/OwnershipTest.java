/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaFieldAccess.AccessType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.paddock.internal.cache.load.call.AttemptFlags;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.WaitHistory;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the classes that implement a load from modifying each other's state. */
final class OwnershipTest {
  private static final JavaClasses CORE =
      new ClassFileImporter()
          .importUrl(Flight.class.getProtectionDomain().getCodeSource().getLocation());

  @ParameterizedTest
  @ValueSource(
      classes = {
        Flight.class,
        AcquireStage.class,
        LoadSupervisor.class,
        LoadCompletion.class,
        FlightLease.class,
        Call.class,
        AttemptFlags.class,
        WaitHistory.class
      })
  void fieldsOfLoadStateClasses_areNeverAssignedByAnotherClass(Class<?> type) {
    assertThat(CORE.get(type).getFields())
        .flatExtracting(OwnershipTest::writers)
        .containsOnly(CORE.get(type));
  }

  @Test
  void acquireStageClass_isUsedOnlyByTheFlightClass() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(Flight.class, AcquireStage.class)
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(AcquireStage.class)
        .check(CORE);
  }

  @Test
  void acquireStageAndLoadCompletion_doNotAccessLoadSupervisorOrLoadPermits() {
    noClasses()
        .that()
        .belongToAnyOf(AcquireStage.class, LoadCompletion.class)
        .should()
        .accessClassesThat()
        .belongToAnyOf(LoadSupervisor.class, LoadPermits.class)
        .check(CORE);
  }

  /** Returns the classes that write the field, counting a nested class as its enclosing class. */
  private static List<JavaClass> writers(JavaField field) {
    return field.getAccessesToSelf().stream()
        .filter(access -> access.getAccessType() == AccessType.SET)
        .map(access -> access.getOriginOwner())
        .map(writer -> writer.getEnclosingClass().orElse(writer))
        .distinct()
        .toList();
  }
}
