/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.List;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Formats and parses type names such as {@code java.util.List<com.example.Post>}. */
final class TypeNames {
  /** A payload with a longer name is unreadable. The limit also bounds the parser's recursion. */
  static final int MAX_LENGTH = 2_000;

  private TypeNames() {}

  /** Returns a canonical name, which does not depend on the {@link Type} implementation. */
  static String of(Type type) {
    if (type instanceof ParameterizedType parameterized) {
      StringBuilder text = new StringBuilder(of(parameterized.getRawType())).append('<');
      String separator = "";
      for (Type argument : parameterized.getActualTypeArguments()) {
        text.append(separator).append(of(argument));
        separator = ",";
      }
      return text.append('>').toString();
    }
    if (type instanceof GenericArrayType array) {
      return of(array.getGenericComponentType()) + "[]";
    }
    return type.getTypeName();
  }

  static boolean isSpecific(Type type) {
    if (type instanceof TypeVariable<?>) {
      return false;
    }
    if (type instanceof WildcardType wildcard) {
      return isSpecific(wildcard.getUpperBounds()[0]);
    }
    return !type.equals(Object.class);
  }

  /** Parses a name, or throws {@link IllegalArgumentException}. */
  static Type parse(String text, ClassLoader loader) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("it is longer than " + MAX_LENGTH + " characters");
    }
    Parser parser = new Parser(text, loader);
    ResolvableType type = parser.parseType();
    if (parser.position < text.length()) {
      throw parser.malformedTypeException();
    }
    return type.getType();
  }

  private static final class Parser {
    private final String text;
    private final ClassLoader loader;
    private int position;

    Parser(String text, ClassLoader loader) {
      this.text = text;
      this.loader = loader;
    }

    ResolvableType parseType() {
      int from = position;
      while (position < text.length() && "<>,".indexOf(text.charAt(position)) < 0) {
        position++;
      }
      Class<?> raw = loadClass(text.substring(from, position).trim());
      List<ResolvableType> arguments = new ArrayList<>();
      if (position < text.length() && text.charAt(position) == '<') {
        do {
          position++;
          arguments.add(parseType());
        } while (position < text.length() && text.charAt(position) == ',');
        if (position == text.length() || text.charAt(position) != '>') {
          throw malformedTypeException();
        }
        position++;
      }
      if (arguments.size() != raw.getTypeParameters().length) {
        throw new IllegalArgumentException(
            raw.getName()
                + " takes "
                + raw.getTypeParameters().length
                + " type arguments, not "
                + arguments.size());
      }
      return arguments.isEmpty()
          ? ResolvableType.forClass(raw)
          : ResolvableType.forClassWithGenerics(raw, arguments.toArray(new ResolvableType[0]));
    }

    private Class<?> loadClass(String name) {
      try {
        return ClassUtils.forName(name, loader);
      } catch (ClassNotFoundException | LinkageError | UnsupportedOperationException e) {
        // Newer JDKs throw the last of these for an array type that cannot exist.
        throw new IllegalArgumentException("there is no class \"" + name + "\"", e);
      }
    }

    IllegalArgumentException malformedTypeException() {
      return new IllegalArgumentException(
          "\"" + text + "\" is not a type such as java.util.List<com.example.Post>");
    }
  }
}
