/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.nio.charset.Charset;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.BitSet;
import java.util.Currency;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A JDK value type that is stored as text. Its name is part of the stored format. */
record ScalarType(String name, Function<Object, String> format, Function<String, ?> parse) {
  private static final Map<Class<?>, ScalarType> BY_CLASS = new HashMap<>();
  private static final Map<String, ScalarType> BY_NAME = new HashMap<>();

  static {
    register(String.class, text -> text);
    register(Boolean.class, Boolean::valueOf);
    register(Character.class, text -> text.charAt(0));
    register(Byte.class, Byte::valueOf);
    register(Short.class, Short::valueOf);
    register(Integer.class, Integer::valueOf);
    register(Long.class, Long::valueOf);
    register(Float.class, Float::valueOf);
    register(Double.class, Double::valueOf);
    register(BigDecimal.class, BigDecimal::new);
    register(BigInteger.class, BigInteger::new);
    register(StringBuilder.class, StringBuilder::new);
    register(AtomicBoolean.class, text -> new AtomicBoolean(Boolean.parseBoolean(text)));
    register(AtomicInteger.class, text -> new AtomicInteger(Integer.parseInt(text)));
    register(AtomicLong.class, text -> new AtomicLong(Long.parseLong(text)));
    register(UUID.class, UUID::fromString);
    register(URI.class, URI::create);
    register(URL.class, ScalarType::parseUrl);
    register(Currency.class, Currency::getInstance);
    register(Charset.class, Charset::forName);
    register(Instant.class, Instant::parse);
    register(LocalDate.class, LocalDate::parse);
    register(LocalTime.class, LocalTime::parse);
    register(LocalDateTime.class, LocalDateTime::parse);
    register(OffsetTime.class, OffsetTime::parse);
    register(OffsetDateTime.class, OffsetDateTime::parse);
    register(ZonedDateTime.class, ZonedDateTime::parse);
    register(Year.class, text -> Year.of(Integer.parseInt(text)));
    register(YearMonth.class, YearMonth::parse);
    register(MonthDay.class, MonthDay::parse);
    register(Duration.class, Duration::parse);
    register(Period.class, Period::parse);
    register(ZoneId.class, ZoneId::of);
    register(Object.class, monitor -> "", text -> new Object());
    register(byte[].class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode);
    register(
        Date.class,
        ScalarType::formatMillis,
        text -> Date.from(Instant.ofEpochMilli(Long.parseLong(text))));
    register(
        java.sql.Date.class,
        ScalarType::formatMillis,
        text -> new java.sql.Date(Long.parseLong(text)));
    register(Time.class, ScalarType::formatMillis, text -> new Time(Long.parseLong(text)));
    register(
        Timestamp.class,
        time -> time.toInstant().toString(),
        text -> Timestamp.from(Instant.parse(text)));
    register(
        Pattern.class,
        pattern -> pattern.flags() + ":" + pattern.pattern(),
        ScalarType::parsePattern);
    register(
        BitSet.class,
        bits -> HexFormat.of().formatHex(bits.toByteArray()),
        text -> BitSet.valueOf(HexFormat.of().parseHex(text)));
    register(
        OptionalInt.class,
        n -> n.isEmpty() ? "" : Integer.toString(n.getAsInt()),
        text -> text.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(text)));
    register(
        OptionalLong.class,
        n -> n.isEmpty() ? "" : Long.toString(n.getAsLong()),
        text -> text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text)));
    register(
        OptionalDouble.class,
        n -> n.isEmpty() ? "" : Double.toString(n.getAsDouble()),
        text ->
            text.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(text)));
    registerLossy(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag);
    registerLossy(TimeZone.class, TimeZone::getID, TimeZone::getTimeZone);
    registerLossy(
        GregorianCalendar.class,
        time -> time.getTimeInMillis() + ":" + time.getTimeZone().getID(),
        ScalarType::parseCalendar);
  }

  static @Nullable ScalarType of(Object value) {
    if (value instanceof ZoneId) {
      return BY_CLASS.get(ZoneId.class);
    }
    if (value instanceof TimeZone) {
      return BY_CLASS.get(TimeZone.class);
    }
    return BY_CLASS.get(value instanceof Charset ? Charset.class : value.getClass());
  }

  static @Nullable ScalarType named(String name) {
    return BY_NAME.get(name);
  }

  private static <T> void register(Class<T> type, Function<String, T> parse) {
    register(type, Object::toString, parse);
  }

  private static <T> void register(
      Class<T> type, Function<T, String> format, Function<String, T> parse) {
    String name = type == java.sql.Date.class ? "SqlDate" : type.getSimpleName();
    ScalarType scalar = new ScalarType(name, value -> format.apply(type.cast(value)), parse);
    BY_CLASS.put(type, scalar);
    BY_NAME.put(name, scalar);
  }

  /** Registers a type whose text form may be lossy, and rejects values that do not round-trip. */
  private static <T> void registerLossy(
      Class<T> type, Function<T, String> format, Function<String, T> parse) {
    register(
        type,
        value -> {
          String text = format.apply(value);
          if (!parse.apply(text).equals(value)) {
            throw new UnsupportedValueException(type, "has nonstandard settings");
          }
          return text;
        },
        parse);
  }

  @SuppressWarnings("JavaUtilDate") // The application chose to cache a Date.
  private static String formatMillis(Date date) {
    return Long.toString(date.getTime());
  }

  private static Pattern parsePattern(String text) {
    String[] parts = text.split(":", 2);
    return Pattern.compile(parts[1], Integer.parseInt(parts[0]));
  }

  private static GregorianCalendar parseCalendar(String text) {
    String[] parts = text.split(":", 2);
    GregorianCalendar calendar = new GregorianCalendar(TimeZone.getTimeZone(parts[1]));
    calendar.setTimeInMillis(Long.parseLong(parts[0]));
    return calendar;
  }

  private static URL parseUrl(String text) {
    try {
      return URI.create(text).toURL();
    } catch (MalformedURLException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
