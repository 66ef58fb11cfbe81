package skep.architecture;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.architecture.MainClass.MemberUse;

/// Only `api` offers code to other programs. In every other module, main code uses each method and
/// constructor. What only tests need belongs in a fixture.
final class UnusedCodeTest {
  /// The JVM or a library calls these by reflection, or the compiler adds them.
  private static final Pattern IMPLICIT = Pattern.compile("<clinit>.*|<init>\\(\\)V|main\\(.*");

  /// The types through which main code names a member, by the member's signature.
  private final Map<String, Set<String>> ownersInUses =
      MainClass.ALL.stream()
          .flatMap(each -> each.members().stream())
          .collect(groupingBy(UnusedCodeTest::signature, mapping(MemberUse::owner, toSet())));

  @Test
  void main_code_uses_every_method_outside_api() {
    // Generated classes have no source file.
    var written =
        MainSource.ALL.stream()
            .filter(source -> !source.module().equals("api"))
            .map(source -> source.packageName() + "." + source.name())
            .collect(toSet());
    var declared =
        MainClass.ALL.stream()
            .filter(each -> !each.isJsonAdapter())
            .filter(each -> written.contains(each.name().split("\\$")[0]))
            .flatMap(each -> each.declared().stream())
            .toList();

    assertThat(declared).isNotEmpty();
    assertThat(declared.stream().filter(method -> !isUsed(method) && !isRequired(method)))
        .as("methods that only tests call, or nothing: delete them, or move them to a fixture")
        .isEmpty();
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
