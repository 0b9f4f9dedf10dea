/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.upgrade;

import static java.util.stream.Collectors.joining;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.MirroredTypesException;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.lang.model.util.Elements;
import javax.lang.model.util.Types;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The declarations in a checkout's main sources. The compiler reads them without a build. */
final class Sources {
  private final Path root;
  private final List<Path> files = new ArrayList<>();
  private final Elements elements;
  private final Types types;

  Sources(Path root) throws IOException {
    this.root = root;
    try (var modules = Files.newDirectoryStream(root, "paddock-*")) {
      for (Path module : modules) {
        Path folder = module.resolve("src/main/java/dev");
        try (Stream<Path> all = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
          all.filter(file -> file.toString().endsWith(".java")).forEach(files::add);
        }
      }
    }
    List<Path> parsed =
        files.stream().filter(file -> !file.toString().contains("/internal/")).toList();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    var fileManager = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
    // Missing imports are ignored: a type is then known only by its simple name.
    JavacTask task =
        (JavacTask)
            compiler.getTask(
                null,
                fileManager,
                ignored -> {},
                List.of("-proc:none", "-cp", System.getProperty("libraries")),
                null,
                fileManager.getJavaFileObjectsFromPaths(parsed));
    elements = task.getElements();
    types = task.getTypes();
  }

  /** Returns the public top-level types of the libraries, by qualified name. */
  Map<String, TypeElement> publicTypes() {
    Map<String, TypeElement> all = new TreeMap<>();
    for (Path file : files) {
      String name =
          root.relativize(file)
              .toString()
              .replaceAll(".*/main/java/|\\.java$", "")
              .replace('/', '.');
      TypeElement type = name.matches(".*\\.(internal|cli)\\..*") ? null : find(name);
      if (type != null) {
        all.put(name, type);
      }
    }
    return all;
  }

  /** Returns the simple names of all top-level types, including the internal ones. */
  Set<String> typeNames() {
    return new TreeSet<>(Text.find("(\\w+)\\.java\\b", files.toString()));
  }

  /** Returns what a program can use of a type, without its nested types. */
  List<Fact> api(TypeElement type) {
    String name = nameOf(type);
    List<Fact> facts =
        new ArrayList<>(List.of(new Fact(name, type.getKind() + " " + type.asType())));
    types
        .directSupertypes(type.asType())
        .forEach(parent -> facts.add(new Fact(name, "extends " + plain(parent))));
    if (type.getKind().isClass() && !type.getModifiers().contains(Modifier.FINAL)) {
      facts.add(new Fact(name, "can be extended"));
    }
    for (Element member : members(type)) {
      if (member.getKind() == ElementKind.CONSTRUCTOR) {
        facts.add(new Fact("new " + name, signature(member)));
      } else {
        facts.add(new Fact(name + "." + member.getSimpleName(), signature(member)));
      }
    }
    return facts;
  }

  /** Returns the methods that an implementation must have, or the elements an annotation needs. */
  List<Fact> obligations(TypeElement type) {
    List<Fact> facts = new ArrayList<>();
    for (Element member : members(type)) {
      if (member instanceof ExecutableElement method
          && method.getModifiers().contains(Modifier.ABSTRACT)
          && method.getDefaultValue() == null
          && !type.getModifiers().contains(Modifier.SEALED)) {
        facts.add(
            new Fact(nameOf(type) + "." + method.getSimpleName(), "abstract " + signature(method)));
      }
    }
    return facts;
  }

  /**
   * Returns the visible fields, methods and constructors, including those inherited from Paddock's
   * other types.
   */
  private List<? extends Element> members(TypeElement type) {
    return elements.getAllMembers(type).stream()
        .filter(member ->
            isVisible(member) && member.getEnclosingElement().toString().startsWith("dev.paddock."))
        .filter(member -> !(member instanceof TypeElement))
        .filter(member -> !member.toString().matches("toString\\(\\)|hashCode\\(\\)|equals\\(.*"))
        .toList();
  }

  static List<TypeElement> nestedTypes(TypeElement type) {
    return ElementFilter.typesIn(type.getEnclosedElements()).stream()
        .filter(Sources::isVisible)
        .toList();
  }

  /** Returns the visible type with a qualified name, or null. */
  TypeElement find(String name) {
    TypeElement type = elements.getTypeElement(name);
    return type != null && isVisible(type) ? type : null;
  }

  private static boolean isVisible(Element element) {
    return element.getModifiers().contains(Modifier.PUBLIC)
        || element.getModifiers().contains(Modifier.PROTECTED);
  }

  /** Returns the name without the package, such as {@code CacheEvent.Hit}. */
  String nameOf(TypeElement type) {
    return type.toString().substring(elements.getPackageOf(type).toString().length() + 1);
  }

  private static String signature(Element member) {
    String thrown =
        member instanceof ExecutableElement method
            ? method.getThrownTypes().stream().map(type -> " throws " + type).collect(joining())
            : "";
    return (member.getModifiers().contains(Modifier.STATIC) ? "static " : "")
        + (member.getModifiers().contains(Modifier.PROTECTED) ? "protected " : "")
        + plain(member.asType() + thrown);
  }

  private static String plain(Object type) {
    return type.toString().replaceAll("@[\\w.]+ ?", "");
  }

  /** Returns the flags of each command, such as {@code lease show}. */
  Map<String, List<String>> commands() throws IOException {
    Map<String, List<String>> all = new TreeMap<>();
    String usage =
        Text.between(
            Files.readString(root.resolve("paddock")), "Usage: ./paddock COMMAND", "\nEOF");
    Text.find("(?m)^  ([a-z]+) ", usage).forEach(command -> all.put(command, List.of()));
    all.put(
        "benchmark",
        Text.find(
            "(--[a-z-]+)", Files.readString(root.resolve("tools/paddock-benchmarks/help.txt"))));
    addCommands("", find("dev.paddock.cli.PaddockCommand"), all);
    return all;
  }

  private void addCommands(String parent, TypeElement type, Map<String, List<String>> all) {
    try {
      type.getAnnotation(Command.class).subcommands();
    } catch (MirroredTypesException subcommands) { // This is how the API returns classes.
      for (TypeMirror each : subcommands.getTypeMirrors()) {
        TypeElement subcommand = (TypeElement) types.asElement(each);
        Command command = subcommand.getAnnotation(Command.class);
        if (!command.hidden()) {
          String name = parent + command.name();
          all.put(name, flags(subcommand));
          addCommands(name + " ", subcommand, all);
        }
      }
    }
  }

  private List<String> flags(Element type) {
    List<String> flags = new ArrayList<>();
    for (Element member : type.getEnclosedElements()) {
      Option option = member.getAnnotation(Option.class);
      if (option != null) {
        flags.addAll(List.of(option.names()));
      } else if (member.getAnnotation(Mixin.class) != null) {
        flags.addAll(flags(types.asElement(member.asType())));
      }
    }
    return flags;
  }

  /** Returns the one-word string literals of the files whose path contains a match. */
  Set<String> literals(String pathPattern) throws IOException {
    Set<String> all = new TreeSet<>();
    for (Path file : files) {
      if (root.relativize(file).toString().matches(".*(" + pathPattern + ").*")) {
        all.addAll(Text.find("\"([A-Za-z][\\w.]*)\"", Files.readString(file)));
      }
    }
    return all;
  }
}
