package skep;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import skep.base.Internal;
import skep.model.ModelJson;

/// Other programs use this module, so a public signature that a release had stays, and so does the
/// position of an enum constant.
///
/// `released.txt` has a line for each type, and below it an indented line for each of its members.
/// `-Dskep.release=true` adds the present signatures to it, and never removes one.
class PublicApiTest {
  private static final Path RELEASED = Path.of("src/test/resources/public-api/released.txt");
  private static final Path ADDED = RELEASED.resolveSibling("added.txt");
  private static final Pattern JSON_ADAPTER =
      Pattern.compile(".*Json(Adapter|Component)(\\$.*)?|.*package-info");
  private static final Pattern OWN_TYPE = Pattern.compile("skep\\.[\\w.]+");

  private static final SortedMap<String, SortedSet<String>> PRESENT = new TreeMap<>();

  @BeforeAll
  static void readClasses() throws Exception {
    var root = Path.of(ModelJson.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (var files = Files.walk(root)) {
      for (var file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        var name = root.relativize(file).toString().replace(".class", "").replace('/', '.');
        if (!JSON_ADAPTER.matcher(name).matches()) {
          var type = load(name);
          if (isPublic(type)) {
            PRESENT.put(name, signatures(type));
          }
        }
      }
    }
    if (Boolean.getBoolean("skep.release")) {
      release();
    }
  }

  @Test
  void every_released_signature_is_still_there() throws IOException {
    var released = released();
    assertThat(released).hasSizeGreaterThan(400);
    var gone = new ArrayList<String>();
    released.forEach((type, members) -> {
      var present = PRESENT.get(type);
      if (present == null) {
        gone.add(type);
      } else {
        members.stream()
            .filter(member -> !present.contains(member))
            .forEach(member -> gone.add(type + ": " + member));
      }
    });
    assertThat(gone)
        .as("released signatures that are gone; a new enum constant goes last")
        .isEmpty();
  }

  @Test
  void a_new_public_type_is_offered_on_purpose() throws IOException {
    var added = new TreeSet<>(PRESENT.keySet());
    added.removeAll(released().keySet());
    assertThat(added)
        .as("list a new type in %s if other programs need it; else move it out of `api`", ADDED)
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(ADDED));
  }

  /// Offered are the model, the client, Compose and the live view, with all that their signatures
  /// reach. The other public types are internal, and stay only because they were released.
  @Test
  void exactly_the_types_that_are_not_offered_are_marked_as_internal()
      throws ClassNotFoundException {
    var offered = new TreeSet<String>();
    PRESENT.keySet().stream()
        .filter(name -> name.matches("skep\\.(model|client|compose|watch)\\..*"))
        .forEach(name -> offer(topLevel(name), offered));

    for (var name : PRESENT.keySet()) {
      var type = load(name);
      boolean isInternal = name.equals(topLevel(name)) && !offered.contains(name);
      assertThat(type.isAnnotationPresent(Internal.class)).as(name).isEqualTo(isInternal);
    }
  }

  private static void offer(String type, Set<String> offered) {
    if (offered.add(type)) {
      // The nested types follow a type, because `$` comes before all letters and digits.
      PRESENT.subMap(type, type + "%").values().stream()
          .flatMap(Set::stream)
          .flatMap(signature -> OWN_TYPE.matcher(signature).results())
          .forEach(named -> offer(named.group(), offered));
    }
  }

  private static String topLevel(String name) {
    return name.replaceFirst("\\$.*", "");
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, ModelJson.class.getClassLoader());
  }

  private static boolean isPublic(Class<?> type) {
    return isVisible(type.getModifiers())
        && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static SortedSet<String> signatures(Class<?> type) {
    var lines = new TreeSet<String>();
    Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()),
            Arrays.stream(type.getGenericInterfaces()))
        .filter(parent -> !parent.equals(Object.class))
        .forEach(parent -> lines.add("extends " + name(parent)));
    offered(type.getDeclaredFields())
        .forEach(field -> lines.add(prefix(field, field.getGenericType())));
    offered(type.getDeclaredConstructors())
        .forEach(constructor -> lines.add("new" + list(constructor.getGenericParameterTypes())));
    // A record inherits its withers from the interface of its builder.
    var inherited =
        Arrays.stream(type.getMethods()).filter(it -> hasWithers(it.getDeclaringClass()));
    Stream.concat(offered(type.getDeclaredMethods()), inherited)
        .forEach(method ->
            lines.add(
                prefix(method, method.getGenericReturnType())
                    + list(method.getGenericParameterTypes())));
    if (type.isEnum()) {
      var constants = type.getEnumConstants();
      for (int i = 0; i < constants.length; i++) {
        lines.add("ordinal " + i + " " + ((Enum<?>) constants[i]).name());
      }
    }
    // Every object has these, whether its class declares them or not.
    lines.removeAll(List.of("String toString()", "int hashCode()", "boolean equals(Object)"));
    return lines;
  }

  private static boolean hasWithers(Class<?> type) {
    return type.getName().endsWith("Builder$With");
  }

  private static <M extends Member> Stream<M> offered(M[] members) {
    return Arrays.stream(members)
        .filter(each -> isVisible(each.getModifiers()) && !each.isSynthetic());
  }

  private static String prefix(Member member, Type type) {
    var modifier = Modifier.isStatic(member.getModifiers()) ? "static " : "";
    return modifier + name(type) + " " + member.getName();
  }

  private static String list(Type[] types) {
    return Arrays.stream(types).map(PublicApiTest::name).collect(joining(", ", "(", ")"));
  }

  private static String name(Type type) {
    return type.getTypeName().replaceAll("\\bjava\\.(lang|util|time)\\.", "");
  }

  private static SortedMap<String, SortedSet<String>> released() throws IOException {
    var types = new TreeMap<String, SortedSet<String>>();
    var members = new TreeSet<String>();
    for (var line : Files.readAllLines(RELEASED)) {
      if (line.startsWith(" ")) {
        members.add(line.strip());
      } else {
        members = new TreeSet<>();
        types.put(line, members);
      }
    }
    return types;
  }

  private static void release() throws IOException {
    var types = released();
    PRESENT.forEach(
        (type, members) -> types.computeIfAbsent(type, _ -> new TreeSet<>()).addAll(members));
    var lines = new ArrayList<String>();
    types.forEach((type, members) -> {
      lines.add(type);
      members.forEach(member -> lines.add("  " + member));
    });
    Files.write(RELEASED, lines);
    Files.writeString(ADDED, "");
  }
}
