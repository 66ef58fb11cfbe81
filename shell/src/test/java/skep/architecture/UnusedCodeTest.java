package skep.architecture;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.architecture.MainClass.MemberUse;

/// Main code uses each method and constructor, except the methods that the manual offers to other
/// programs. What only tests need belongs in a fixture.
final class UnusedCodeTest {
  /// The JVM or a library calls these by reflection, or the compiler adds them.
  private static final Pattern IMPLICIT = Pattern.compile("<clinit>.*|<init>\\(\\)V|main\\(.*");

  private static final Set<String> OFFERED_PACKAGES = Set.of("skep.client", "skep.model");

  /// The types through which main code names a member, by the member's signature.
  private final Map<String, Set<String>> ownersInUses =
      MainClass.ALL.stream()
          .flatMap(each -> each.members().stream())
          .collect(groupingBy(UnusedCodeTest::signature, mapping(MemberUse::owner, toSet())));

  @Test
  void main_code_uses_every_method_that_the_manual_does_not_show() throws IOException {
    // Generated classes have no source file.
    var written =
        MainSource.ALL.stream()
            .map(source -> source.packageName() + "." + source.name())
            .collect(toSet());
    var declared =
        MainClass.ALL.stream()
            .filter(each -> !each.isJsonAdapter())
            .filter(each -> written.contains(each.name().split("\\$")[0]))
            .flatMap(each -> each.declared().stream())
            .toList();
    var shown = wordsOfJavaClientSection();
    var unused =
        declared.stream()
            .filter(method -> !isUsed(method) && !isRequired(method) && !isShown(method, shown));

    assertThat(declared).isNotEmpty();
    assertThat(unused)
        .as("methods that only tests call, or nothing: delete them, or move them to a fixture")
        .isEmpty();
  }

  private static Set<String> wordsOfJavaClientSection() throws IOException {
    var page = Files.readString(Path.of("../docs/reference/api.md"));
    var section = page.split("\n## Java client\n", -1)[1].split("\n## ", -1)[0];
    return Pattern.compile("\\W+").splitAsStream(section).collect(toSet());
  }

  /// Whether the manual names both the method and its type, in a package that the manual offers.
  private static boolean isShown(MemberUse method, Set<String> words) {
    var type = MainClass.load(method.owner());
    return OFFERED_PACKAGES.contains(type.getPackageName())
        && words.contains(type.getSimpleName())
        && words.contains(method.name());
  }

  private boolean isUsed(MemberUse method) {
    var owners = ownersInUses.getOrDefault(signature(method), Set.of());
    if (owners.contains(method.owner())) {
      return true;
    }
    var type = MainClass.load(method.owner());
    return !method.name().equals("<init>")
        && owners.stream().map(MainClass::load).anyMatch(type::isAssignableFrom);
  }

  /// Whether the language or a supertype asks for the method.
  private static boolean isRequired(MemberUse method) {
    if (IMPLICIT.matcher(signature(method)).matches()) {
      return true;
    }
    var type = MainClass.load(method.owner());
    return (type.isEnum() && Set.of("values", "valueOf").contains(method.name()))
        || (type.isRecord() && isAccessor(type, method))
        || supertypes(type).anyMatch(supertype -> offers(supertype, method));
  }

  private static boolean isAccessor(Class<?> type, MemberUse method) {
    return method.descriptor().startsWith("()")
        && Stream.of(type.getDeclaredFields())
            .anyMatch(field ->
                field.getName().equals(method.name()) && !Modifier.isStatic(field.getModifiers()));
  }

  private static Stream<Class<?>> supertypes(Class<?> type) {
    return Stream.<Class<?>>concat(
            Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .flatMap(each -> Stream.concat(Stream.of(each), supertypes(each)));
  }

  private static boolean offers(Class<?> type, MemberUse method) {
    return Stream.of(type.getDeclaredMethods())
        .filter(each -> each.getName().equals(method.name()))
        .map(each -> MethodType.methodType(each.getReturnType(), each.getParameterTypes()))
        .anyMatch(each -> each.descriptorString().equals(method.descriptor()));
  }

  private static String signature(MemberUse member) {
    return member.name() + member.descriptor();
  }
}
