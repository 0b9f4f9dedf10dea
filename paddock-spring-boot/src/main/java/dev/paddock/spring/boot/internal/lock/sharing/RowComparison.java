/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import static java.time.temporal.ChronoField.NANO_OF_SECOND;
import static org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer.UNFETCHED_PROPERTY;

import java.math.BigDecimal;
import java.sql.Blob;
import java.sql.Clob;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.hibernate.CacheMode;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.BasicType;
import org.hibernate.type.CollectionType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/** Compares what a Hibernate session has read of an entity with what its row holds now. */
final class RowComparison {
  private final SessionImplementor session;

  RowComparison(SessionImplementor session) {
    this.session = session;
  }

  /** Hibernate rewrites a list's or map's own table, but only adds to and removes from a set's. */
  static boolean mayOverwrite(PersistentCollection<?> loaded, SessionImplementor session) {
    var entry = session.getPersistenceContextInternal().getCollectionEntry(loaded);
    var table = entry == null ? null : entry.getLoadedPersister();
    return loaded.wasInitialized()
        && !(loaded instanceof Set)
        && table != null
        && !table.isInverse()
        && !table.isOneToMany();
  }

  /**
   * Describes how the entity's row has changed, if it has. Reads a copy of the entity on the same
   * connection, because Hibernate's own database snapshots lack embedded values.
   */
  Optional<String> describeChange(EntityEntry entry) {
    SessionFactory factory = session.getFactory();
    return session.doReturningWork(connection -> {
      try (Session other =
          factory
              .withOptions()
              .connection(connection)
              .tenantIdentifier(session.getTenantIdentifierValue())
              .autoJoinTransactions(false)
              .openSession()) {
        return compareWithCopy(entry, other);
      }
    });
  }

  private Optional<String> compareWithCopy(EntityEntry entry, Session other) {
    EntityPersister persister = entry.getPersister();
    Class<?> type = persister.getMappedClass();
    other.setCacheMode(CacheMode.IGNORE);
    // An empty graph keeps eager associations from being loaded again for each entity.
    Map<String, Object> hints =
        Map.of(
            "jakarta.persistence.fetchgraph",
            other.createEntityGraph(type),
            "jakarta.persistence.cache.retrieveMode",
            CacheMode.IGNORE.getJpaRetrieveMode(),
            "jakarta.persistence.cache.storeMode",
            CacheMode.IGNORE.getJpaStoreMode());
    Object copy = other.find(type, entry.getId(), hints);
    if (copy == null) {
      return Optional.of("it is gone");
    }
    var copies = other.unwrap(SessionImplementor.class).getPersistenceContextInternal();
    Object[] row = copies.getEntry(Hibernate.unproxy(copy)).getLoadedState();
    Object[] read = entry.getLoadedState();
    Type[] types = persister.getPropertyTypes();
    // An immutable entity has no loaded state.
    return IntStream.range(0, row == null ? 0 : row.length)
        .filter(i -> persister.getPropertyUpdateability()[i] || types[i].isCollectionType())
        .filter(i -> differs(types[i], row[i], read[i]))
        .mapToObj(i -> persister.getPropertyNames()[i] + " differs")
        .findFirst();
  }

  private boolean differs(Type type, @Nullable Object row, @Nullable Object read) {
    if (UNFETCHED_PROPERTY.equals(row) || UNFETCHED_PROPERTY.equals(read)) {
      return false;
    }
    if (type instanceof CollectionType collection) {
      return row != null
          && read instanceof PersistentCollection<?> loaded
          && mayOverwrite(loaded, session)
          && elementsDiffer(
              collection.getElementType(session.getFactory()), row, loaded.getStoredSnapshot());
    }
    if (type instanceof ComponentType embedded) {
      Object[] rowParts = embedded.getPropertyValues(row, session);
      Object[] readParts = embedded.getPropertyValues(read, session);
      return IntStream.range(0, rowParts.length)
          .filter(i -> isWritable(embedded, i))
          .anyMatch(i -> differs(embedded.getSubtypes()[i], rowParts[i], readParts[i]));
    }
    if (row == null || read == null || row instanceof Blob || row instanceof Clob) {
      return (row == null) != (read == null);
    }
    // A JSON or converted value may lack equals(), so compare its stored form too.
    return !type.isEqual(row, read, session.getFactory())
        && !isRounded(row, read)
        && !(type instanceof BasicType
            && Objects.deepEquals(
                type.disassemble(row, session, null), type.disassemble(read, session, null)));
  }

  private static boolean isWritable(ComponentType embedded, int part) {
    var mapping = embedded.getMappingModelPart().getEmbeddableTypeDescriptor();
    // An embeddable with subclasses has its class as a last part, which is no attribute.
    return part < mapping.getNumberOfAttributeMappings()
        && (embedded.getSubtypes()[part].isCollectionType()
            || mapping.getAttributeMapping(part).getAttributeMetadata().isUpdatable());
  }

  private boolean elementsDiffer(Type element, Object row, Object read) {
    if (row instanceof Map<?, ?> stored && read instanceof Map<?, ?> known) {
      // A key that is an entity may not equal its copy.
      return stored.size() != known.size()
          || known.keySet().stream()
              .filter(stored::containsKey)
              .anyMatch(key -> differs(element, stored.get(key), known.get(key)));
    }
    List<?> stored = listOf(row);
    List<?> known = listOf(read);
    // A list without an order column may come back in another order.
    return stored.size() != known.size()
        || (IntStream.range(0, known.size())
                .anyMatch(i -> differs(element, stored.get(i), known.get(i)))
            && !Arrays.equals(sortedHashes(element, stored), sortedHashes(element, known)));
  }

  private static List<?> listOf(Object collection) {
    return new ArrayList<>(
        collection instanceof Map<?, ?> byRowId ? byRowId.values() : (Collection<?>) collection);
  }

  private int[] sortedHashes(Type element, List<?> values) {
    return values.stream()
        .mapToInt(value -> value == null ? 0 : element.getHashCode(value, session.getFactory()))
        .sorted()
        .toArray();
  }

  /** Returns whether the column may have rounded or padded a value that this session saved. */
  @SuppressWarnings("JavaUtilDate") // The SQL subclasses do not support toInstant().
  private static boolean isRounded(Object row, Object read) {
    return switch (row) {
      case BigDecimal stored when read instanceof BigDecimal known ->
          known.scale() > stored.scale()
              && stored.subtract(known).abs().compareTo(stored.ulp()) < 0;
      case String stored when read instanceof String known ->
          stored.stripTrailing().equals(known.stripTrailing());
      case Date stored when read instanceof Date known ->
          isRounded(Instant.ofEpochMilli(stored.getTime()), Instant.ofEpochMilli(known.getTime()));
      case Temporal stored
          when stored.isSupported(NANO_OF_SECOND) && read instanceof Temporal known ->
          Duration.between(stored, known).abs().toMillis()
              < (stored.get(NANO_OF_SECOND) == 0 ? 1000 : 1);
      default -> false;
    };
  }
}
