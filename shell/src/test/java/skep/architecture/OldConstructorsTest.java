package skep.architecture;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.constant.MethodTypeDesc;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.architecture.MainClass.MemberUse;

/// A record of `api` keeps the constructors of earlier releases at its end, under one heading. Such
/// a constructor silently leaves the newer components empty, so main code does not call it.
final class OldConstructorsTest {
  private static final String HEADING = "// Constructors of earlier releases";

  /// The heading, and the lines up to the end of its record.
  private static final Pattern SECTION =
      Pattern.compile("(?m)^( +)" + HEADING + "(?:\n*\\1.*+|.++)*+");

  private static final Pattern CONSTRUCTOR = Pattern.compile("public (\\w+)\\(([^)]*)\\)");

  @Test
  void no_other_class_calls_a_constructor_of_an_earlier_release() {
    var old =
        MainSource.containing(HEADING).flatMap(OldConstructorsTest::declared).collect(toSet());
    var calls =
        MainClass.ALL.stream()
            .flatMap(caller ->
                caller.members().stream()
                    .filter(
                        use -> use.name().equals("<init>") && !use.owner().equals(caller.name()))
                    .map(OldConstructorsTest::signature)
                    .filter(old::contains)
                    .map(signature -> caller.name() + ": " + signature));

    assertThat(old)
        .hasSizeGreaterThan(100)
        .contains("skep.model.Task ContainerStatus(String,int,int)");
    assertThat(calls).as("use the record's builder, or give all components").isEmpty();
  }

  private static Stream<String> declared(MainSource source) {
    var file = source.packageName() + "." + source.name();
    return SECTION
        .matcher(source.text())
        .results()
        .flatMap(section -> CONSTRUCTOR.matcher(section.group()).results())
        .map(found -> "%s %s(%s)".formatted(file, found.group(1), erasedTypes(found.group(2))));
  }

  /// Turns `List<A.B> x, C.D y` into `List,D`.
  private static String erasedTypes(String parameters) {
    return parameters
        .replaceAll("<[^<>]*(<[^<>]*>[^<>]*)*>", "")
        .replaceAll(" \\w+(?=,|$)|\\w+\\.|\\s", "");
  }

  private static String signature(MemberUse constructor) {
    var types =
        MethodTypeDesc.ofDescriptor(constructor.descriptor()).parameterList().stream()
            .map(type -> simpleName(type.displayName()))
            .collect(joining(","));
    var file = constructor.owner().replaceFirst("\\$.*", "");
    return "%s %s(%s)".formatted(file, simpleName(constructor.owner()), types);
  }

  private static String simpleName(String binaryName) {
    return binaryName.replaceFirst(".*[.$]", "");
  }
}
