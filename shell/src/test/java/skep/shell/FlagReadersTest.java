package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.common.Exit;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandTable;

/// No flag is accepted and then ignored.
final class FlagReadersTest {
  /// Group 1 is the constant that holds the option, if any, and group 2 the flag.
  private static final Pattern DECLARATION =
      Pattern.compile(
          "(?:\\b([A-Z_]+) =\\s*(?:Option\\.)?)?\\b(?:flag|value|many)\\(\\s*\"(--[\\w-]+)\"");

  /// The classes whose flags are read in a loop over options, and so never by name.
  private static final Set<String> READ_IN_LOOPS =
      Set.of(
          "BackupFlags",
          "CommandLineReader",
          "EngineCommands",
          "IngressCommands",
          "ProxyFlags",
          "SetupAnswers");

  /// The flags that are also read in a loop, but are declared outside those classes.
  private static final Set<String> OTHERS_IN_LOOPS =
      Set.of("--load-command", "--max-pause", "--networks", "--timezone");

  private static Run run(String line, Consumer<Arguments> handler) {
    var command =
        Command.of("try", "Try")
            .flags(
                flag("--fast", "", ""),
                value("--timeout", "duration", ""),
                flag("--default", "", "").withoutEffect())
            .runs((_, arguments) -> {
              handler.accept(arguments);
              return Exit.OK;
            });
    return Run.with(new CommandTable(Map.of(), List.of(command)), new FakeApi(), Map.of(), line);
  }

  @Test
  void a_command_that_has_not_read_a_given_flag_fails_its_test() {
    assertThatThrownBy(() ->
            run(
                "try --fast --timeout 1s --default",
                it -> it.values().keySet().forEach(it.untracked()::has)))
        .hasMessageContaining("skep try has not read [--fast, --timeout]");
  }

  @Test
  void turning_off_a_flag_that_only_names_the_default_is_refused() {
    run("try --default", _ -> {}).exits(0).complains("");
    run("try --default=false", _ -> {})
        .exits(2)
        .complains("error: --default cannot be turned off\nhint:  leave the flag out\n");
  }

  @Test
  void a_read_of_a_copy_counts() {
    run(
            "try --fast",
            it -> it.with("--other", List.of("1")).withPositionals(List.of()).has("--fast"))
        .exits(0);
  }

  /// This search of the source also covers the flags that no test passes. It cannot tell which
  /// command reads a flag.
  @Test
  void the_code_names_each_flag_outside_its_declaration() throws IOException {
    var unread = new TreeSet<String>();
    var code = new StringBuilder();
    var declarations = new StringBuilder();
    try (var files = Files.walk(Path.of("src/main/java"))) {
      for (var file : files.filter(it -> it.toString().endsWith(".java")).toList()) {
        var text = Files.readString(file);
        code.append(DECLARATION.matcher(text).replaceAll(""));
        if (!READ_IN_LOOPS.contains(file.getFileName().toString().replace(".java", ""))) {
          declarations.append(text);
        }
      }
    }
    var declared = DECLARATION.matcher(declarations).results().toList();
    for (var each : declared) {
      if (code.indexOf('"' + each.group(2) + '"') < 0
          && code.indexOf(each.group(1) + ".name()") < 0) {
        unread.add(each.group(2));
      }
    }
    unread.removeAll(OTHERS_IN_LOOPS);

    assertThat(declared).hasSizeGreaterThan(200);
    assertThat(CommandsForTests.table().commands())
        .flatMap(Command::options)
        .filteredOn(option -> option.use() == Option.FlagUse.ALWAYS)
        .map(Option::name)
        .filteredOn(unread::contains)
        .isEmpty();
  }
}
