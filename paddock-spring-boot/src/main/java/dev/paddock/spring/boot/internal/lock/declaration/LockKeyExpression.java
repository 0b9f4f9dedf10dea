/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.declaration;

import dev.paddock.spring.boot.Leased;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardTypeConverter;
import org.springframework.util.ClassUtils;
import org.springframework.util.CollectionUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/** Turns a call's arguments into the text of its {@code key}, or of each of its keys. */
public final class LockKeyExpression {
  /** Each key costs a round trip, during which the call already keeps others from the rest. */
  private static final int MAX_KEYS = 1_000;

  private static final ParameterNameDiscoverer PARAMETER_NAME_DISCOVERER =
      new DefaultParameterNameDiscoverer();

  /** Matches a variable inside <code>#{...}</code>, skipping string literals. */
  private static final Pattern TEMPLATE_VARIABLE =
      Pattern.compile("#\\{(?:'[^']*'|\"[^\"]*\"|[^}'\"])*?(#(?!this\\b|root\\b)\\w+)");

  private static final Pattern BARE_VARIABLE = Pattern.compile("(?<!\\w)#\\w+");

  private final String attribute;
  private final SpelExpression expression;
  private final Method method;

  public static LockKeyExpression forKey(String source, Method method) {
    rejectSeveralValues(source.strip(), method);
    return new LockKeyExpression("key", source, method);
  }

  public static LockKeyExpression forEachKey(String source, Method method) {
    LockKeyExpression keys = new LockKeyExpression("eachKey", source, method);
    if (keys.expression.getAST() instanceof InlineList list) {
      for (int i = 0; i < list.getChildCount(); i++) {
        rejectListedCollection(list.getChild(i).toStringAST(), method);
      }
    }
    return keys;
  }

  private LockKeyExpression(String attribute, String source, Method method) {
    this.attribute = attribute;
    this.expression = new SpelExpressionParser().parseRaw(source);
    this.method = method;
    Map<String, Class<?>> variables = parameterTypes(method);
    variables.putIfAbsent("#root", Object.class);
    variables.putIfAbsent("#this", Object.class);
    rejectUnknownNames(expression.getAST(), variables.keySet());
    Class<?> type = variables.get(source.strip());
    if (type != null
        && Modifier.isFinal(type.getModifiers())
        && !type.isPrimitive()
        && !type.isArray()) {
      requireCustomToString(type);
    }
  }

  /** Returns whether this names a parameter with several values. Bytes, as of a hash, are one. */
  private static boolean hasSeveralValues(String source, Method method) {
    Class<?> type = parameterTypes(method).getOrDefault(source, Object.class);
    return Collection.class.isAssignableFrom(type)
        || type == Iterable.class
        || (type.isArray() && type != byte[].class);
  }

  private static void rejectListedCollection(String element, Method method) {
    if (hasSeveralValues(element, method)) {
      throw new IllegalArgumentException(
          """
          eachKey has %1$s in braces, which would take one lock for all its values. Pass all keys \
          in that parameter, and write eachKey = "%1$s".\
          """
              .formatted(element));
    }
  }

  private static void rejectSeveralValues(String source, Method method) {
    if (hasSeveralValues(source, method)) {
      throw new IllegalArgumentException(
          """
          key = "%1$s" has several values, but takes one lock. To lock each of them, write \
          eachKey = "%1$s". If only equal lists must exclude each other, write key = "{%1$s}".\
          """
              .formatted(source));
    }
  }

  private static Map<String, Class<?>> parameterTypes(Method method) {
    Map<String, Class<?>> variables = new HashMap<>();
    var names = PARAMETER_NAME_DISCOVERER.getParameterNames(method);
    Class<?>[] types = method.getParameterTypes();
    for (int i = 0; names != null && i < names.length; i++) {
      variables.put("#" + names[i], types[i]);
    }
    for (int i = 0; i < types.length; i++) {
      variables.put("#p" + i, types[i]);
      variables.put("#a" + i, types[i]);
    }
    return variables;
  }

  /** Rejects method parameters in text that is resolved at startup, such as the lock name. */
  public static void rejectMisplacedParameters(Leased leased, Method method) {
    Set<String> parameters = parameterTypes(method).keySet();
    String keys = leased.key() + " " + leased.eachKey();
    Stream<String> inName =
        Stream.concat(
                templateVariables(leased.value()),
                bareVariables(leased.value()).filter(parameters::contains))
            // Accept a parameter that is also in the key, which gives each value its own lock.
            .filter(variable -> bareVariables(keys).noneMatch(variable::equals));
    Stream<String> elsewhere =
        Stream.of(
                leased.key(),
                leased.eachKey(),
                leased.leaseTime(),
                leased.renewFor(),
                leased.waitTime(),
                leased.atLeastFor())
            .flatMap(LockKeyExpression::templateVariables);
    String misplaced = Stream.concat(inName, elsewhere).findFirst().orElse(null);
    if (misplaced != null && !parameters.isEmpty()) {
      throw new IllegalArgumentException(
          "the name and any #{...} are resolved once at startup, so they cannot use a parameter."
              + " For one lock per value, write a fixed name and key = \""
              + misplaced
              + "\"");
    }
  }

  private static Stream<String> templateVariables(String text) {
    return TEMPLATE_VARIABLE.matcher(text).results().map(match -> match.group(1));
  }

  private static Stream<String> bareVariables(String text) {
    return BARE_VARIABLE.matcher(text).results().map(MatchResult::group);
  }

  private void rejectUnknownNames(SpelNode node, Set<String> knownNames) {
    if (node instanceof VariableReference && !knownNames.contains(node.toStringAST())) {
      throw new IllegalArgumentException(
          attribute
              + " refers to "
              + node.toStringAST()
              + ", which is not a parameter: check the name, compile with -parameters, or use #p0");
    }
    if (node instanceof BeanReference) {
      throw new IllegalArgumentException(
          attribute
              + " refers to the bean "
              + node.toStringAST()
              + ", but can use only the method's parameters: pass the value as a parameter");
    }
    for (int i = 0; i < node.getChildCount(); i++) {
      rejectUnknownNames(node.getChild(i), knownNames);
    }
  }

  private static void requireCustomToString(Class<?> type) {
    if (ClassUtils.getMethod(type, "toString").getDeclaringClass() == Object.class) {
      throw new IllegalArgumentException(
          "key of type "
              + type.getName()
              + " has no toString(), so it cannot identify a call: use a property, such as #p0.id");
    }
  }

  public String evaluate(Object target, @Nullable Object[] arguments) {
    return formatKey(valueOf(target, arguments));
  }

  /** Returns the distinct texts of the value's elements. */
  public Set<String> evaluateEach(Object target, @Nullable Object[] arguments) {
    Object value = valueOf(target, arguments);
    Object several = value.getClass().isArray() ? CollectionUtils.arrayToList(value) : value;
    // A path is one value, although it iterates over its names.
    if (!(several instanceof Iterable<?> elements) || several instanceof Path) {
      throw newBadValueException(
          "must give a collection or an array, but gave a "
              + value.getClass().getName()
              + ". For one lock, use key. For several parameters, write {#from, #to}.");
    }
    Set<String> keys = new HashSet<>();
    for (Object element : elements) {
      if (element == null) {
        throw newBadValueException("has a null element");
      }
      keys.add(formatKey(element));
      if (keys.size() > MAX_KEYS) {
        throw newBadValueException(
            "has more than " + MAX_KEYS + " keys. Split the work, or lock something coarser.");
      }
    }
    return keys;
  }

  private IllegalArgumentException newBadValueException(String problem) {
    return new IllegalArgumentException(
        attribute + " " + expression.getExpressionString() + " " + problem);
  }

  private Object valueOf(Object target, @Nullable Object[] arguments) {
    MethodBasedEvaluationContext context =
        new MethodBasedEvaluationContext(target, method, arguments, PARAMETER_NAME_DISCOVERER);
    context.setTypeConverter(new OperandConverter());
    Object value = expression.getValue(context);
    if (value == null) {
      throw newBadValueException("is null");
    }
    return value;
  }

  public static String formatKey(@Nullable Object value) {
    if (value == null) {
      return "null";
    }
    if (value.getClass().isArray()) {
      return formatKey(Arrays.asList(ObjectUtils.toObjectArray(value)));
    }
    if (value instanceof Collection<?> items) {
      Stream<String> parts = items.stream().map(LockKeyExpression::formatKey);
      return (value instanceof Set<?> ? parts.sorted() : parts).toList().toString();
    }
    if (value instanceof Map.Entry<?, ?> entry
        && value.toString().equals(entry.getKey() + "=" + entry.getValue())) {
      return formatKey(entry.getKey()) + "=" + formatKey(entry.getValue());
    }
    if (value instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(entry -> formatKey(entry.getKey()) + "=" + formatKey(entry.getValue()))
          .sorted()
          .collect(Collectors.joining(", ", "{", "}"));
    }
    if (value instanceof Optional<?> optional) {
      return optional.map(LockKeyExpression::formatKey).toString();
    }
    if (value instanceof Record && formatRecord(value, String::valueOf).equals(value.toString())) {
      return formatRecord(value, LockKeyExpression::formatKey);
    }
    requireCustomToString(value.getClass());
    return value.toString();
  }

  private static String formatRecord(Object value, Function<@Nullable Object, String> format) {
    StringJoiner text = new StringJoiner(", ", value.getClass().getSimpleName() + "[", "]");
    for (RecordComponent component : value.getClass().getRecordComponents()) {
      Method accessor = component.getAccessor();
      ReflectionUtils.makeAccessible(accessor);
      text.add(
          component.getName() + "=" + format.apply(ReflectionUtils.invokeMethod(accessor, value)));
    }
    return text.toString();
  }

  /** Formats the operands of a SpEL string concatenation, expanding arrays and sorting sets. */
  private static final class OperandConverter extends StandardTypeConverter {
    @Override
    public boolean canConvert(@Nullable TypeDescriptor source, TypeDescriptor target) {
      return target.getType() == String.class || super.canConvert(source, target);
    }

    @Override
    public @Nullable Object convertValue(
        @Nullable Object value, @Nullable TypeDescriptor source, TypeDescriptor target) {
      if (value != null && target.getType() == String.class) {
        if (value instanceof Set<?> set) {
          return set.stream()
              .map(LockKeyExpression::formatKey)
              .sorted()
              .collect(Collectors.joining(","));
        }
        if (!super.canConvert(source, target)) {
          return formatKey(value);
        }
        if (value instanceof Collection<?> items) {
          return items.stream().map(this::formatOperand).collect(Collectors.joining(","));
        }
        if (value instanceof Object[] items) {
          return formatOperand(Arrays.asList(items));
        }
        if (value instanceof Optional<?> optional && optional.isPresent()) {
          return formatOperand(optional.get());
        }
      }
      return super.convertValue(value, source, target);
    }

    private String formatOperand(@Nullable Object value) {
      return String.valueOf(
          convertValue(
              value, TypeDescriptor.forObject(value), TypeDescriptor.valueOf(String.class)));
    }
  }
}
