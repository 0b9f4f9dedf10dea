/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.value;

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
record Scalar(String name, Function<Object, String> format, Function<String, ?> parse) {
  private static final Map<Class<?>, Scalar> BY_CLASS = new HashMap<>();
  private static final Map<String, Scalar> BY_NAME = new HashMap<>();

  static {
    add(String.class, text -> text);
    add(Boolean.class, Boolean::valueOf);
    add(Character.class, text -> text.charAt(0));
    add(Byte.class, Byte::valueOf);
    add(Short.class, Short::valueOf);
    add(Integer.class, Integer::valueOf);
    add(Long.class, Long::valueOf);
    add(Float.class, Float::valueOf);
    add(Double.class, Double::valueOf);
    add(BigDecimal.class, BigDecimal::new);
    add(BigInteger.class, BigInteger::new);
    add(StringBuilder.class, StringBuilder::new);
    add(AtomicBoolean.class, text -> new AtomicBoolean(Boolean.parseBoolean(text)));
    add(AtomicInteger.class, text -> new AtomicInteger(Integer.parseInt(text)));
    add(AtomicLong.class, text -> new AtomicLong(Long.parseLong(text)));
    add(UUID.class, UUID::fromString);
    add(URI.class, URI::create);
    add(URL.class, Scalar::url);
    add(Currency.class, Currency::getInstance);
    add(Charset.class, Charset::forName);
    add(Instant.class, Instant::parse);
    add(LocalDate.class, LocalDate::parse);
    add(LocalTime.class, LocalTime::parse);
    add(LocalDateTime.class, LocalDateTime::parse);
    add(OffsetTime.class, OffsetTime::parse);
    add(OffsetDateTime.class, OffsetDateTime::parse);
    add(ZonedDateTime.class, ZonedDateTime::parse);
    add(Year.class, text -> Year.of(Integer.parseInt(text)));
    add(YearMonth.class, YearMonth::parse);
    add(MonthDay.class, MonthDay::parse);
    add(Duration.class, Duration::parse);
    add(Period.class, Period::parse);
    add(ZoneId.class, ZoneId::of);
    add(Object.class, monitor -> "", text -> new Object());
    add(byte[].class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode);
    add(Date.class, Scalar::millis, text -> Date.from(Instant.ofEpochMilli(Long.parseLong(text))));
    add(java.sql.Date.class, Scalar::millis, text -> new java.sql.Date(Long.parseLong(text)));
    add(Time.class, Scalar::millis, text -> new Time(Long.parseLong(text)));
    add(
        Timestamp.class,
        time -> time.toInstant().toString(),
        text -> Timestamp.from(Instant.parse(text)));
    add(Pattern.class, pattern -> pattern.flags() + ":" + pattern.pattern(), Scalar::pattern);
    add(
        BitSet.class,
        bits -> HexFormat.of().formatHex(bits.toByteArray()),
        text -> BitSet.valueOf(HexFormat.of().parseHex(text)));
    add(
        OptionalInt.class,
        n -> n.isEmpty() ? "" : Integer.toString(n.getAsInt()),
        text -> text.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(text)));
    add(
        OptionalLong.class,
        n -> n.isEmpty() ? "" : Long.toString(n.getAsLong()),
        text -> text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text)));
    add(
        OptionalDouble.class,
        n -> n.isEmpty() ? "" : Double.toString(n.getAsDouble()),
        text ->
            text.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(text)));
    addChecked(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag);
    addChecked(TimeZone.class, TimeZone::getID, TimeZone::getTimeZone);
    addChecked(
        GregorianCalendar.class,
        time -> time.getTimeInMillis() + ":" + time.getTimeZone().getID(),
        Scalar::calendar);
  }

  static @Nullable Scalar of(Object value) {
    if (value instanceof ZoneId) {
      return BY_CLASS.get(ZoneId.class);
    }
    if (value instanceof TimeZone) {
      return BY_CLASS.get(TimeZone.class);
    }
    return BY_CLASS.get(value instanceof Charset ? Charset.class : value.getClass());
  }

  static @Nullable Scalar named(String name) {
    return BY_NAME.get(name);
  }

  private static <T> void add(Class<T> type, Function<String, T> parse) {
    add(type, Object::toString, parse);
  }

  private static <T> void add(
      Class<T> type, Function<T, String> format, Function<String, T> parse) {
    String name = type == java.sql.Date.class ? "SqlDate" : type.getSimpleName();
    Scalar scalar = new Scalar(name, value -> format.apply(type.cast(value)), parse);
    BY_CLASS.put(type, scalar);
    BY_NAME.put(name, scalar);
  }

  /** Registers a type whose text form may be lossy, and rejects values that do not round-trip. */
  private static <T> void addChecked(
      Class<T> type, Function<T, String> format, Function<String, T> parse) {
    add(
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
  private static String millis(Date date) {
    return Long.toString(date.getTime());
  }

  private static Pattern pattern(String text) {
    String[] parts = text.split(":", 2);
    return Pattern.compile(parts[1], Integer.parseInt(parts[0]));
  }

  private static GregorianCalendar calendar(String text) {
    String[] parts = text.split(":", 2);
    GregorianCalendar calendar = new GregorianCalendar(TimeZone.getTimeZone(parts[1]));
    calendar.setTimeInMillis(Long.parseLong(parts[0]));
    return calendar;
  }

  private static URL url(String text) {
    try {
      return URI.create(text).toURL();
    } catch (MalformedURLException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
