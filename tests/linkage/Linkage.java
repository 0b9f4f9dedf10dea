/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
import static org.objectweb.asm.Opcodes.ACC_ABSTRACT;
import static org.objectweb.asm.Opcodes.ACC_INTERFACE;
import static org.objectweb.asm.Opcodes.ACC_PROTECTED;
import static org.objectweb.asm.Opcodes.ACC_PUBLIC;
import static org.objectweb.asm.Opcodes.ACC_STATIC;
import static org.objectweb.asm.Opcodes.GETSTATIC;
import static org.objectweb.asm.Opcodes.H_INVOKESTATIC;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.PUTSTATIC;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TypeInsnNode;

/**
 * Finds the classes, methods and fields that Paddock's jars name and a class path lacks, and fails
 * unless guards.txt lists them. It also fails if one of the fields in private-fields.txt has
 * changed. .ci/linkage runs it.
 */
public final class Linkage {
  /** One reference that guards.txt allows to be missing before, or from, a Spring Boot version. */
  private record Guarded(boolean before, String version, String reference) {
    private static final Pattern HEADING = Pattern.compile("(before|from) (\\d+\\.\\d+): .+");
    private static final Pattern ENTRY = Pattern.compile(" +(\\S+) -> (.+)");

    static List<Guarded> read(Path file) throws IOException {
      List<Guarded> all = new ArrayList<>();
      Matcher guard = null;
      for (String line : Files.readAllLines(file)) {
        Matcher heading = HEADING.matcher(line);
        Matcher entry = ENTRY.matcher(line);
        if (heading.matches()) {
          guard = heading;
        } else if (guard != null && entry.matches()) {
          for (String target : entry.group(2).split(" ")) {
            all.add(
                new Guarded(
                    guard.group(1).equals("before"),
                    guard.group(2),
                    entry.group(1) + " -> " + target));
          }
        } else if (!line.isBlank() && !line.startsWith("#")) {
          throw new IllegalArgumentException(
              file + " has a line that is neither a guard nor a reference: " + line);
        }
      }
      return all;
    }

    boolean covers(String boot, String missing) {
      return appliesTo(boot) && missing.matches(Pattern.quote(reference).replace("*", "\\E.*\\Q"));
    }

    /**
     * Returns whether the guarded reference is a member of the missing class. Only the class is
     * reported, not its members.
     */
    boolean isMemberOf(String boot, String missing) {
      return appliesTo(boot) && reference.startsWith(missing + ".");
    }

    private boolean appliesTo(String boot) {
      return before == Arrays.compare(minor(boot), minor(version)) < 0;
    }

    private static int[] minor(String version) {
      return Stream.of(version.split("\\.")).limit(2).mapToInt(Integer::parseInt).toArray();
    }
  }

  /** A field that Paddock reads by reflection. Its type is written as in Java, without spaces. */
  private record PrivateField(String owner, String name, String type) {
    static List<PrivateField> read(Path file) throws IOException {
      return Files.readAllLines(file).stream()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> line.split(" "))
          .map(words -> new PrivateField(words[0], words[1], words[2]))
          .toList();
    }

    boolean existsIn(ClassLoader classPath) {
      try {
        String found =
            Class.forName(owner, false, classPath)
                .getDeclaredField(name)
                .getGenericType()
                .getTypeName();
        return found.replace(" ", "").equals(type);
      } catch (ClassNotFoundException | NoSuchFieldException e) {
        return false;
      }
    }
  }

  private final ClassLoader classPath;
  private final Map<String, ClassNode> classes = new HashMap<>();
  private final Set<String> missing = new TreeSet<>();
  private ClassNode current;

  private Linkage(ClassLoader classPath) {
    this.classPath = classPath;
  }

  /**
   * Takes guards.txt, private-fields.txt, Paddock's jars, and a class path file for each Spring
   * Boot version, named after it.
   */
  public static void main(String[] args) throws IOException {
    List<Guarded> guarded = Guarded.read(Path.of(args[0]));
    Set<Guarded> unused = new LinkedHashSet<>(guarded);
    List<PrivateField> privateFields = PrivateField.read(Path.of(args[1]));
    List<ClassNode> paddock = readJars(args[2]);
    boolean failed = false;
    for (String file : List.of(args).subList(3, args.length)) {
      String boot = Path.of(file).getFileName().toString();
      Linkage linkage =
          new Linkage(open(args[2] + File.pathSeparator + Files.readString(Path.of(file)).strip()));
      paddock.forEach(linkage::checkClass);
      System.out.printf(
          "Spring Boot %s: %d classes, %d missing references%n",
          boot, paddock.size(), linkage.missing.size());
      for (String reference : linkage.missing) {
        List<Guarded> covering =
            guarded.stream().filter(each -> each.covers(boot, reference)).toList();
        covering.forEach(unused::remove);
        unused.removeIf(each -> each.isMemberOf(boot, reference));
        if (covering.isEmpty()) {
          System.out.println("  UNGUARDED " + reference);
          failed = true;
        }
      }
      for (PrivateField field : privateFields) {
        if (!field.existsIn(linkage.classPath)) {
          System.out.println("  CHANGED PRIVATE FIELD " + field.owner() + "." + field.name());
          failed = true;
        }
      }
    }
    unused.forEach(each -> System.out.println("  LISTED, BUT NOT MISSING " + each.reference()));
    System.exit(failed || !unused.isEmpty() ? 1 : 0);
  }

  private static List<ClassNode> readJars(String path) throws IOException {
    List<ClassNode> all = new ArrayList<>();
    for (String file : path.split(File.pathSeparator)) {
      try (JarFile jar = new JarFile(file)) {
        for (var entry :
            jar.stream().filter(each -> each.getName().matches("dev/.*\\.class")).toList()) {
          all.add(parse(jar.getInputStream(entry), ClassReader.SKIP_DEBUG));
        }
      }
    }
    return all;
  }

  private static ClassLoader open(String path) throws IOException {
    List<URL> jars = new ArrayList<>();
    for (String file : path.split(File.pathSeparator)) {
      jars.add(Path.of(file).toUri().toURL());
    }
    return new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private static ClassNode parse(InputStream file, int options) {
    try (file) {
      ClassNode node = new ClassNode();
      new ClassReader(file).accept(node, options);
      return node;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void checkClass(ClassNode type) {
    current = type;
    supertypes(type).forEach(this::checkName);
    type.fields.forEach(field -> checkConstant(Type.getType(field.desc)));
    for (MethodNode method : type.methods) {
      checkConstant(Type.getType(method.desc));
      method.tryCatchBlocks.stream()
          .map(block -> block.type)
          .filter(Objects::nonNull)
          .forEach(this::checkName);
      method.instructions.forEach(this::checkInstruction);
    }
    if ((type.access & ACC_ABSTRACT) == 0) {
      checkAbstractMethods(hierarchy(type).toList());
    }
  }

  /**
   * Reports abstract methods that this class path's version of a supertype declares and the class
   * does not implement. Calling one would throw AbstractMethodError.
   */
  private void checkAbstractMethods(List<ClassNode> hierarchy) {
    Set<String> implemented = new TreeSet<>();
    hierarchy.stream()
        .flatMap(type -> type.methods.stream())
        .filter(method -> (method.access & ACC_ABSTRACT) == 0)
        .forEach(method -> implemented.add(method.name + method.desc));
    for (ClassNode type : hierarchy) {
      type.methods.stream()
          .filter(method -> !implemented.contains(method.name + method.desc))
          .forEach(method -> report(type.name, "." + method.name + "(unimplemented)"));
    }
  }

  private void checkInstruction(AbstractInsnNode instruction) {
    int opcode = instruction.getOpcode();
    if (instruction instanceof MethodInsnNode call) {
      checkMember(call.owner, call.name, call.desc, opcode == INVOKESTATIC, call.itf);
    } else if (instruction instanceof FieldInsnNode field) {
      checkMember(
          field.owner, field.name, field.desc, opcode == GETSTATIC || opcode == PUTSTATIC, false);
    } else if (instruction instanceof TypeInsnNode type) {
      checkName(type.desc);
    } else if (instruction instanceof LdcInsnNode constant) {
      checkConstant(constant.cst);
    } else if (instruction instanceof InvokeDynamicInsnNode site) {
      checkConstant(Type.getType(site.desc));
      Stream.of(site.bsmArgs).forEach(this::checkConstant);
      if (site.bsm.getOwner().endsWith("/LambdaMetafactory")) {
        checkMember(
            Type.getReturnType(site.desc).getInternalName(),
            site.name,
            site.bsmArgs[0].toString(),
            false,
            true);
      }
    }
  }

  private void checkConstant(Object constant) {
    if (constant instanceof Handle handle) {
      checkMember(
          handle.getOwner(),
          handle.getName(),
          handle.getDesc(),
          handle.getTag() == H_INVOKESTATIC,
          handle.isInterface());
    } else if (constant instanceof Type type) {
      switch (type.getSort()) {
        case Type.METHOD ->
            Stream.concat(Stream.of(type.getReturnType()), Stream.of(type.getArgumentTypes()))
                .forEach(this::checkConstant);
        case Type.ARRAY -> checkConstant(type.getElementType());
        case Type.OBJECT -> {
          if (find(type.getInternalName()) == null) {
            report(type.getInternalName(), "");
          }
        }
        default -> {}
      }
    }
  }

  private void checkName(String className) {
    checkConstant(Type.getObjectType(className));
  }

  private void checkMember(
      String owner, String name, String descriptor, boolean isStatic, boolean onInterface) {
    checkName(owner);
    ClassNode type = find(owner);
    // The compiler's --release option has checked the members of the JDK.
    if (type == null || owner.startsWith("java/")) {
      return;
    }
    boolean sameKind =
        descriptor.charAt(0) != '(' || onInterface == ((type.access & ACC_INTERFACE) != 0);
    Stream<ClassNode> candidates = name.equals("<init>") ? Stream.of(type) : hierarchy(type);
    if (!sameKind || candidates.noneMatch(each -> offers(each, name, descriptor, isStatic))) {
      report(owner, "." + name);
    }
  }

  private static boolean offers(ClassNode type, String name, String descriptor, boolean isStatic) {
    return Stream.concat(
            type.methods.stream()
                .filter(each -> each.name.equals(name) && each.desc.equals(descriptor))
                .map(each -> each.access),
            type.fields.stream()
                .filter(each -> each.name.equals(name) && each.desc.equals(descriptor))
                .map(each -> each.access))
        .filter(access -> isStatic == ((access & ACC_STATIC) != 0))
        .anyMatch(access ->
            (access & (ACC_PUBLIC | ACC_PROTECTED)) != 0 || type.name.startsWith("dev/paddock/"));
  }

  private Stream<ClassNode> hierarchy(ClassNode type) {
    return Stream.concat(
        Stream.of(type),
        supertypes(type).map(this::find).filter(Objects::nonNull).flatMap(this::hierarchy));
  }

  private static Stream<String> supertypes(ClassNode type) {
    return Stream.concat(Stream.ofNullable(type.superName), type.interfaces.stream());
  }

  /** Returns null if the class path lacks the class. */
  private ClassNode find(String name) {
    return classes.computeIfAbsent(
        name,
        unused -> {
          InputStream file = classPath.getResourceAsStream(name + ".class");
          return file == null ? null : parse(file, ClassReader.SKIP_CODE);
        });
  }

  /**
   * Writes the reference as guards.txt does. An anonymous class counts as part of its enclosing
   * class.
   */
  private void report(String className, String member) {
    // The two codecs have internal classes of the same names, which need different guards.
    String name = current.name.replaceAll("(jackson2?)/internal/", "$1/");
    String from = name.replaceAll(".*/(\\w+)/", "$1.").replaceAll("\\$\\d+", "");
    missing.add(from + " -> " + className.substring(className.lastIndexOf('/') + 1) + member);
  }
}
