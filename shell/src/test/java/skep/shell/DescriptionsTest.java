package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.common.Exit;
import skep.shell.command.Command;
import skep.shell.command.CommandTable;
import skep.shell.docs.GeneratedDocs;
import skep.shell.help.ManualEntry;

/// The descriptions fit the command table, and reach the help and the manual pages.
final class DescriptionsTest {
  private static final CommandTable TABLE = CommandsForTests.table();
  private static final Map<String, String> PAGES = GeneratedDocs.of(TABLE);
  private static final Path FILE = Path.of("src/main/resources/skep/shell/help/descriptions.txt");

  private static final List<String> SECTIONS =
      List.of("DESCRIPTION", "OUTPUT", "SCRIPTS", "ENVIRONMENT", "FILES");

  private static final String FIRST_PAGE = "(?!daemon|dial-stdio)\\S+|bootstrap apply";

  private static final String LOSING_DATA =
      "(?!context|middleware|network|user)\\S+ (rm|prune|down|restore|replace|reset|purge-logs|stop|restart)"
          + "|volume (home|promote|update|backup)|swarm (init|leave|recover)|node drain";

  private static final String FOR_SCRIPTS =
      "(node|service|stack) wait|(node|service|volume) ls|node df|swarm status|context create";

  @Test
  void the_important_commands_have_a_description_and_exit_codes() {
    var codes = Stream.of(Exit.values()).map(exit -> String.valueOf(exit.code())).toList();
    var required = String.join("|", FIRST_PAGE, LOSING_DATA, FOR_SCRIPTS);

    assertThat(TABLE.commands().stream().map(Command::path))
        .filteredOn(path -> String.join(" ", path).matches(required))
        .hasSizeGreaterThan(60)
        .allSatisfy(path -> {
          var description = ManualEntry.of(path);
          assertThat(description.paragraphs()).isNotEmpty();
          assertThat(description.items().keySet()).isNotEmpty().isSubsetOf(codes);
        });
  }

  @Test
  void every_noun_has_a_description_and_a_page_with_its_verbs() {
    for (var noun : TABLE.nouns().keySet()) {
      var page = page("skep-" + noun);
      assertThat(page).as(noun).contains(".SH DESCRIPTION");
      for (var command : TABLE.under(noun)) {
        assertThat(page).contains("skep-" + String.join("-", command.path()) + "(1)");
      }
    }
  }

  @Test
  void every_entry_names_something_that_exists_and_does_so_once() throws IOException {
    assertThat(names())
        .doesNotHaveDuplicates()
        .containsAll(SECTIONS)
        .allMatch(name ->
            SECTIONS.contains(name) || TABLE.isNoun(name) || TABLE.find(words(name)).isPresent());
  }

  /// A flag belongs to the command that it is quoted with, or else to the entry's own commands.
  @Test
  void the_commands_and_flags_in_descriptions_exist() throws IOException {
    var faults = new TreeSet<String>();
    for (var name : names()) {
      var entry = ManualEntry.of(words(name));
      var text = entry.paragraphs() + " " + entry.items().values();
      assertThat(entry.paragraphs()).as(name).allMatch(line -> line.matches("[A-Za-z`].*[.:`]"));
      assertThat(text.replaceAll("`[^`]+`", "")).as(name).doesNotContain("`", "--");
      for (var span : matches("`([^`]+)`", text)) {
        if (span.startsWith("skep ")) {
          for (var line : matches("(skep [^|&<>]*)", span)) {
            DocumentedCommandsTest.hintFault(line).ifPresent(it -> faults.add(line + ": " + it));
          }
        } else if (span.startsWith("-")) {
          matches("(?<!\\S)(--?\\w[\\w-]*)", span).stream()
              .filter(flag -> !hasFlag(name, flag))
              .forEach(flag -> faults.add(name + ": " + flag));
        }
      }
    }
    assertThat(faults).isEmpty();
  }

  @Test
  void pages_refer_only_to_pages_that_exist() {
    for (var text : PAGES.values()) {
      for (var name : matches("(skep[a-z-]*)\\(1\\)", plain(text))) {
        assertThat(PAGES.keySet()).contains("man/" + name + ".1");
      }
    }
    assertThat(page("skep-volume-rm")).endsWith("skep(1), skep-volume(1), skep-volume-prune(1)\n");
  }

  @Test
  void the_page_of_the_program_has_every_variable_of_the_manual() throws IOException {
    var variables = new TreeSet<String>();
    try (var files = Files.walk(Path.of("../docs"))) {
      for (var file : files.filter(it -> it.toString().endsWith(".md")).toList()) {
        if (!file.startsWith("../docs/design")) {
          variables.addAll(matches("\\b((?:SKEP|XDG)_[A-Z_]+)", Files.readString(file)));
        }
      }
    }
    assertThat(variables).contains("SKEP_CONTEXT");
    assertThat(page("skep")).contains(variables).contains("skep/startup");
    assertThat(matches("(?m)^\\.SH (.*)", page("skep"))).containsSubsequence(SECTIONS);
  }

  @Test
  void help_and_the_manual_page_show_the_same_description() {
    for (var name : List.of("status", "volume", "service exec")) {
      var help = Run.of(new FakeApi(), "help " + name).exits(0).out().replaceAll("\\s+", " ");
      var entry = ManualEntry.of(words(name));
      var texts = new ArrayList<>(entry.paragraphs());
      texts.addAll(entry.items().values());

      assertThat(help).contains(texts);
      assertThat(page("skep-" + name.replace(' ', '-')))
          .contains(texts.stream().map(text -> text.replace("`", "")).toList());
    }
  }

  private static boolean hasFlag(String name, String flag) {
    var own =
        TABLE.commands().stream()
            .filter(
                it -> SECTIONS.contains(name) || it.fullName().matches("skep " + name + "( .*)?"))
            .flatMap(command -> command.options().stream());
    return Stream.concat(own, CommandTable.GLOBALS.stream())
        .anyMatch(option -> option.name().equals(flag) || option.letter().equals(flag));
  }

  private static List<String> names() throws IOException {
    return matches("(?m)^== (.*)", Files.readString(FILE)).stream()
        .flatMap(line -> Stream.of(line.split(", ")))
        .toList();
  }

  private static List<String> words(String name) {
    return List.of(name.split(" "));
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(it -> it.group(1)).toList();
  }

  private static String page(String name) {
    return plain(PAGES.getOrDefault("man/" + name + ".1", ""));
  }

  private static String plain(String roff) {
    return roff.replaceAll("\\\\f[BR]", "").replace("\\-", "-").replace("\\(aq", "'");
  }
}
