package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.architecture.OwnersTest.StoredForm;

/// Only `RunState` reads the stored forms of "it is stopped". There are no exceptions.
final class RunStateOwnersTest {
  private static final String OWNER = "RunState";

  private static List<StoredForm> forms() {
    return List.of(
        new StoredForm(
            "the phase and the exit of a container", OWNER, readers("ManualState", "phase|exit")),
        new StoredForm(
            "the label of a stopped service",
            OWNER,
            labelReaders("ServiceMode", "STOPPED_LABEL", "skep.stopped.replicas")),
        new StoredForm(
            "the label of a created service",
            OWNER,
            labelReaders("ComposeLabels", "CREATED", "skep.compose.created")),
        new StoredForm(
            "a number of replicas that is zero",
            OWNER,
            OwnersTest.code("\\.replicas\\(\\)\\s*((==|!=|>|<=) 0|(<|>=) 1)\\b", ".replicas()")));
  }

  /// The classes that use these components of a record. Its own copy methods do not read them.
  private static List<String> readers(String type, String components) {
    return OwnersTest.calls("skep.model." + type, components).stream()
        .filter(reader -> !reader.equals(type))
        .toList();
  }

  /// The classes that ask for a label's value or presence. Those that write, remove or hide the
  /// label learn nothing from it.
  private static List<String> labelReaders(String type, String constant, String text) {
    return OwnersTest.code(
        "(\\b(get|getOrDefault|at|containsKey|contains)\\(|\"label\",)\\s*((%s\\.)?%s|\"%s\")\\s*[,)]"
            .formatted(type, constant, Pattern.quote(text)),
        constant,
        '"' + text + '"');
  }

  @ParameterizedTest
  @MethodSource("forms")
  void only_its_owner_reads(StoredForm form) {
    assertThat(form.readers())
        .as("classes that read %s, and should ask %s", form, form.owner())
        .containsExactly(form.owner());
  }
}
