package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.base.testing.SourceTree;
import skep.core.access.KnownLabel.SetBy;
import skep.health.DifferenceText;

class KnownLabelTest {
  /// Names of files, hosts, a package and an image's label, and a prefix by which the code
  /// recognizes several labels.
  private static final List<String> NO_LABELS =
      List.of(
          "skep.built-for",
          "skep.conf",
          "skep.encrypt",
          "skep.json",
          "skep.json.tmp",
          "skep.sock",
          "skep.service",
          "skep.openrc",
          "skep.init",
          "skep.invalid",
          "skep.project.",
          "skep.files.");

  @Test
  void plans_and_history_have_words_for_every_label() {
    for (var row : KnownLabel.ALL) {
      var label = "Labels." + row.name() + (row.name().endsWith(".") ? "x" : "");
      for (var path : List.of(label, "Mounts./d.VolumeOptions." + label)) {
        for (var rest : List.of(" added", ": none -> 1", ": 1 -> 2", ": 1 -> none")) {
          assertThat(DifferenceText.of(List.of(path + rest)))
              .as("FieldWords needs a row for %s", row.name())
              .singleElement()
              .asString()
              .doesNotContain("skep.", "Labels", "Options");
        }
      }
    }
  }

  @Test
  void every_label_in_the_sources_is_in_the_table_and_no_row_is_unused() throws IOException {
    var literal = Pattern.compile("(?:\"(skep)|MARK \\+ \")(\\.[a-z][a-z0-9.-]*)\"");
    var spelled = new TreeSet<String>();
    for (var file : mainSources()) {
      literal
          .matcher(Files.readString(file))
          .results()
          .map(found -> (found.group(1) == null ? "skep.compose" : "skep") + found.group(2))
          .forEach(spelled::add);
    }

    assertThat(spelled)
        .filteredOn(label -> KnownLabel.find(label).isEmpty())
        .containsExactlyInAnyOrderElementsOf(NO_LABELS);
    assertThat(KnownLabel.ALL).map(KnownLabel::name).isSubsetOf(spelled);
  }

  @Test
  void the_reference_page_agrees_with_the_table() throws IOException {
    var listed =
        Pattern.compile("`(skep\\.[a-z][a-z0-9.-]*)")
            .matcher(Files.readString(SourceTree.ROOT.resolve("docs/reference/labels.md")))
            .results()
            .map(found -> found.group(1))
            .toList();

    assertThat(listed).filteredOn(label -> KnownLabel.find(label).isEmpty()).isEmpty();
    assertThat(KnownLabel.ALL)
        .filteredOn(row -> row.setBy() == SetBy.USERS)
        .map(KnownLabel::name)
        .isSubsetOf(listed);
  }

  @Test
  void no_row_covers_another() {
    for (var row : KnownLabel.ALL) {
      assertThat(KnownLabel.ALL).filteredOn(other -> other.covers(row.name())).containsExactly(row);
    }
  }

  @Test
  void a_label_has_the_kind_of_its_row_and_an_unknown_one_is_reserved() {
    assertThat(LabelKind.of("skep.schedule")).isEqualTo(LabelKind.HARMLESS);
    assertThat(LabelKind.of("skep.route.example.com")).isEqualTo(LabelKind.REFERENCE);
    assertThat(LabelKind.of("skep.backup.a\nb")).isEqualTo(LabelKind.BACKUP);
    assertThat(LabelKind.of("skep")).isEqualTo(LabelKind.FOREIGN);
    assertThat(List.of("skep.", "skep.route", "skep.schedule.x", "skep.scratchy", "skep.link.a\nb"))
        .map(LabelKind::of)
        .containsOnly(LabelKind.RESERVED);
  }

  private static List<Path> mainSources() {
    return SourceTree.mainSources().stream()
        .filter(file -> !file.endsWith("KnownLabel.java"))
        .toList();
  }
}
