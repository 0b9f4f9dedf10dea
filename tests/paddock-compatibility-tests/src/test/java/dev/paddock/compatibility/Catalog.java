/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;

/**
 * Cached methods with several key and value types. A result's title shows which call loaded it.
 * Don't rename these classes, because the recorded values contain their names.
 */
public class Catalog {
  public record Book(String title, BigDecimal price, Instant published, List<String> authors) {
    static Book titled(String title) {
      return new Book(title, new BigDecimal("12.50"), Instant.EPOCH, List.of("Zoë"));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Offer(String title, Long discount) {}

  /** A JavaBean whose property name differs from its field name. */
  public static class Shelf {
    private String text;

    public String getLabel() {
      return text;
    }

    public void setLabel(String label) {
      text = label;
    }
  }

  @Cacheable(cacheNames = "books", key = "#id")
  public Book book(String id, String title) {
    return title == null ? null : Book.titled(title);
  }

  /**
   * Returns a book that survives a JSON round trip exactly, unlike one that holds a {@code
   * List.of}.
   */
  @Cacheable(cacheNames = "books", key = "#id")
  public Book bookWithArrayList(String id, String title) {
    Book book = Book.titled(title);
    return new Book(title, book.price(), book.published(), new ArrayList<>(book.authors()));
  }

  @Cacheable(cacheNames = "fields", key = "#id")
  public FieldValues fields(long id, String title) {
    return FieldValues.sample(title);
  }

  /** Returns a value whose JSON omits a null number in one of its objects. */
  @Cacheable(cacheNames = "offers", key = "#id")
  public List<Offer> offers(long id, String title) {
    return new ArrayList<>(List.of(new Offer(title, 5L), new Offer(title, null)));
  }

  @CacheEvict("books")
  public void evict(String id) {}

  @Cacheable(cacheNames = "lists", key = "#id")
  public List<Book> list(long id, String title) {
    return List.of(Book.titled(title));
  }

  @Cacheable(
      cacheNames = "maps",
      key = "new org.springframework.cache.interceptor.SimpleKey(#region, #page)")
  public Map<Long, Book> map(String region, int page, String title) {
    return Map.of(1L, Book.titled(title));
  }

  @Cacheable(cacheNames = "optionals", key = "#id")
  public Optional<Book> optional(long id, String title) {
    return Optional.of(Book.titled(title));
  }

  @Cacheable(cacheNames = "futures", key = "#id")
  public CompletableFuture<String> future(long id, String title) {
    return CompletableFuture.completedFuture(title);
  }

  @Cacheable(cacheNames = "shelves", key = "#id")
  public Shelf shelf(long id, String label) {
    Shelf shelf = new Shelf();
    shelf.setLabel(label);
    return shelf;
  }
}
