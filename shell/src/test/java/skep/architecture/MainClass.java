package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.reflect.AccessFlag;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A compiled class of the main code, with what its constant pool names.
///
/// @param name the binary name, such as `skep.model.Task$Slot`
/// @param types all classes that its code, signatures and annotations name
/// @param members the fields, methods and constructors that it uses, also by method references
/// @param declared its methods and constructors, without those that the compiler adds
record MainClass(
    String name, Set<String> types, List<MemberUse> members, List<MemberUse> declared) {
  private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L(\\w+/[\\w/$]+)[;<]");

  static final List<MainClass> ALL = readAll();

  /// @param owner the type through which the code names the member
  record MemberUse(String owner, String name, String descriptor) {
    @Override
    public String toString() {
      return owner + "." + name;
    }
  }

  /// The classes in these packages. A rule about no class would hold for ever, so there must be
  /// one.
  static List<MainClass> in(Packages packages) {
    var found = ALL.stream().filter(each -> packages.has(each.name)).toList();
    assertThat(found).as("classes in %s", packages).isNotEmpty();
    return found;
  }

  /// Lists `class: type` for each use of a matching type.
  static List<String> typesUsed(List<MainClass> classes, Predicate<String> isMatch) {
    return uses(classes, each -> each.types.stream().filter(isMatch));
  }

  /// Lists `class: member` for each use of a matching member.
  static List<String> membersUsed(List<MainClass> classes, Predicate<MemberUse> isMatch) {
    return uses(classes, each -> each.members.stream().filter(isMatch));
  }

  private static List<String> uses(List<MainClass> classes, Function<MainClass, Stream<?>> used) {
    return classes.stream()
        .flatMap(each -> used.apply(each).map(use -> each.name + ": " + use))
        .toList();
  }

  /// Loads a class without initialising it.
  static Class<?> load(String name) {
    try {
      return Class.forName(name, false, MainClass.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  /// The simple name of the top-level class that has this one in it.
  String topLevelName() {
    int dollar = name.indexOf('$');
    return name.substring(name.lastIndexOf('.') + 1, dollar < 0 ? name.length() : dollar);
  }

  /// Whether avaje-jsonb has generated it.
  boolean isJsonAdapter() {
    return name.contains("JsonAdapter") || topLevelName().endsWith("JsonComponent");
  }

  static MainClass parse(byte[] bytes) {
    var model = ClassFile.of().parse(bytes);
    var types = new HashSet<String>();
    var members = new ArrayList<MemberUse>();
    for (var entry : model.constantPool()) {
      switch (entry) {
        case ClassEntry type when !nameOf(type).startsWith("[") -> types.add(nameOf(type));
        case MemberRefEntry use when !nameOf(use.owner()).startsWith("[") ->
            members.add(
                new MemberUse(
                    nameOf(use.owner()), use.name().stringValue(), use.type().stringValue()));
        case Utf8Entry text when text.stringValue().endsWith(";") || isOfMethod(text) -> {
          for (var type = TYPE_IN_SIGNATURE.matcher(text.stringValue()); type.find(); ) {
            types.add(type.group(1).replace('/', '.').intern());
          }
        }
        default -> {}
      }
    }
    var name = nameOf(model.thisClass());
    var declared =
        model.methods().stream()
            .filter(method -> !method.flags().has(AccessFlag.SYNTHETIC))
            .map(method ->
                new MemberUse(
                    name, method.methodName().stringValue(), method.methodType().stringValue()))
            .toList();
    return new MainClass(name, types, members, declared);
  }

  private static boolean isOfMethod(Utf8Entry text) {
    return text.stringValue().contains(";)") || text.stringValue().startsWith("(");
  }

  private static String nameOf(ClassEntry type) {
    return type.asInternalName().replace('/', '.').intern();
  }

  /// Maven hands over the other modules as directories or as jars, depending on the phase.
  private static List<MainClass> readAll() {
    var found = new ArrayList<MainClass>();
    try {
      for (var url : Collections.list(MainClass.class.getClassLoader().getResources("skep"))) {
        var place = url.toString();
        if (place.endsWith("/classes/skep")) {
          read(Path.of(URI.create(place)), found);
        } else if (place.startsWith("jar:") && !place.endsWith("-tests.jar!/skep")) {
          var jar = Path.of(URI.create(place.replaceAll("^jar:|!/skep$", "")));
          try (var content = FileSystems.newFileSystem(jar)) {
            read(content.getPath("skep"), found);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  private static void read(Path root, List<MainClass> found) throws IOException {
    try (var files = Files.walk(root)) {
      for (var file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        found.add(parse(Files.readAllBytes(file)));
      }
    }
  }
}
