package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The packaged shell in a real terminal lends it in every way, with Ctrl-C, Ctrl-Z and resizes
/// during and after the loan. It needs no hosts.
@Tag("lab")
final class LentTerminalTest {
  private static final String PROMPT = "^local .*› *";

  /// The last prompt, with nothing typed. The last exit code and time may stand at its right.
  private static final String IDLE = "^local .*›( {3}.*)?$(?!(.*\\n)+local .*›)";

  private static final String MODES =
      "#{alternate_on} #{cursor_flag} #{mouse_any_flag} #{keypad_flag} #{scroll_region_lower} #{pane_height}";

  @AutoClose private static DemoSwarm demo;

  @TempDir Path directory;
  private int marks;

  @BeforeAll
  static void start(@TempDir Path files) {
    assumeTrue(Screen.isThere(), "no tmux on this machine");
    demo = DemoSwarm.start(files);
    var create = "service create -q --no-resolve-image --name web --update-monitor 1ms nginx";
    var words = new ArrayList<>(List.of("env", "SKEP_HOST=" + demo.socket()));
    words.addAll(Skep.launch(Skep.jar(), create.split(" ")));
    Result.of(Skep.SOON, words).ok();
  }

  @Test
  void the_shell_gets_its_terminal_back_from_every_borrower() {
    try (var screen = shell("")) {
      screen.type("node l").press("F2").shows("HEALTHY");
      assertThat(screen.format("#{alternate_on} #{mouse_sgr_flag}")).isEqualTo("1 1");
      screen.press("3").shows("web +1/1").paste("Sent by Ann\n").resize(100, 30).shows("^┌.{98}┐$");
      suspend(screen).shows("web +1/1");
      screen.answer("E").shows("editing").press("C-c").shows("exit 1: .*interrupted");
      screen.press("F2").shows(PROMPT + "node l\\b").line("s -q");
      assertWorks(screen.resize(70, 20));

      screen.line("service inspect web | less").shows("^:").press("C-c").resize(90, 24);
      // The terminal stops both at once, so the pager may erase the parent's prompt, as under git.
      screen.press("C-z").shows("Stopped");
      Await.within(
          Skep.SOON, "the pager has stopped", () -> screen.format("#{keypad_flag}").equals("0"));
      resume(screen.press("Enter")).type("/Replicas").shows("^/Replicas").press("Enter", "q");
      assertWorks(screen);

      screen.line("clear; service inspect web").shows("^:").press("C-c").type("/Name");
      assertWorks(screen.shows("^/Name").press("Enter", "q"));

      screen.line("service edit web").shows("^editing");
      assertWorks(suspend(screen).press("C-c").shows("interrupted; nothing was changed"));

      screen.line("!stty raw -echo; printf '\\033[?25l\\033[?1000h'");
      assertWorks(screen.shows(PROMPT + "( .*)?$"));

      screen.line("exec -it web cat");
      var modes = List.of("stty", "-a", "-F", screen.format("#{pane_tty}"));
      Await.within(
          Skep.SOON, "exec has all keys", () -> Result.of(Skep.SOON, modes).ok().contains("-isig"));
      screen.resize(100, 30).press("C-c", "C-z").type("echoed").shows("echoed");
      assertWorks(screen.press("C-d"));

      screen.line("exec -it web cat < /dev/null").shows("never sees its end");
      assertWorks(screen.press("C-c"));

      screen.type("ls web").press("Home").type("service ").press("End", "M-Left");
      screen.type("\033[7~\033[8~\033[99~").shows(PROMPT + "service ls web");
      suspend(screen).shows(PROMPT + "service ls web").press("C-c");
      assertWorks(screen);
      leave(screen);
    }
  }

  @Test
  void a_dumb_terminal_survives_ctrl_c_and_gets_no_escape_codes() throws IOException {
    try (var screen =
        shell("export TERM=dumb; bind 'set enable-bracketed-paste off'; echo begins $TERM;")) {
      screen.line("watch node ls").shows("Ctrl-C ends").shows("node5").press("C-c");
      assertWorks(screen);
      leave(screen);
      var raw = Files.readString(directory.resolve("raw"));
      assertThat(raw.substring(raw.indexOf("begins dumb")))
          .contains("node5")
          .doesNotContain("\033");
    }
  }

  @Test
  void a_terminal_without_a_size_counts_as_80_by_24() {
    try (var screen = shell("stty rows 0 cols 0;")) {
      screen.type("node ls").shows(PROMPT + "node ls").press("F2").shows("^┌.{78}┐$");
      screen.press("F2").shows(PROMPT + "node ls").press("C-c");
      leave(screen);
    }
  }

  private Screen shell(String setup) {
    var environment =
        Map.of(
            "SKEP_HOST", demo.socket(),
            "LANG", "C.UTF-8",
            "PS1", "outer: ",
            "EDITOR", "echo editing; sleep 7777; :",
            "XDG_STATE_HOME", directory.toString());
    var screen = new Screen(120, 36, environment, "bash --norc -i");
    var start = String.join(" ", Skep.launch(Skep.jar()));
    try {
      return screen
          .shows("^outer:")
          .record(directory.resolve("raw"))
          .line("cd %s; %s stty -a >before; clear; %s".formatted(directory, setup, start))
          .shows(PROMPT);
    } catch (AssertionError e) {
      screen.close();
      throw e;
    }
  }

  /// Stops skep with Ctrl-Z, checks what the parent shell finds, and resumes it.
  private Screen suspend(Screen screen) {
    return resume(screen.press("C-z"));
  }

  private Screen resume(Screen screen) {
    screen.shows("Stopped.*\\n(.*\\n)*outer: *$");
    assertPlain(screen);
    screen.line("clear; fg");
    Await.within(Skep.SOON, "skep is resumed", () -> !screen.text().contains("outer:"));
    return screen;
  }

  private static void assertPlain(Screen screen) {
    int rows = Integer.parseInt(screen.format("#{pane_height}"));
    assertThat(screen.format(MODES)).isEqualTo("0 1 0 0 %d %d", rows - 1, rows);
  }

  /// The prompt is back, a long line is shown whole, its command runs, and no program is left.
  private void assertWorks(Screen screen) {
    Await.within(Skep.SOON, "the programs have ended", () -> programs(screen).isEmpty());
    screen.shows(IDLE);
    var mark = "mark" + ++marks;
    screen.line("node ls --format '" + mark + "-{{.Hostname}}' " + " ".repeat(80) + "# end");
    screen.shows("^" + mark + "-node5").shows("# end");
    assertThat(screen.format("#{alternate_on} #{mouse_any_flag}")).isEqualTo("0 0");
  }

  private static List<String> programs(Screen screen) {
    return ProcessHandle.of(Long.parseLong(screen.format("#{pane_pid}")))
        .orElseThrow()
        .descendants()
        .map(process -> process.info().command().orElse(""))
        .filter(command -> command.matches(".*/(less|sleep|cat)"))
        .toList();
  }

  private void leave(Screen screen) {
    screen.shows(IDLE).line("exit").shows("^outer: *$").line("stty -a >after; echo compared $?");
    screen.shows("^compared 0");
    assertPlain(screen);
    assertThat(modes("after")).isEqualTo(modes("before"));
  }

  /// The test itself changes the size, unless that is zero.
  private String modes(String file) {
    return Result.of(Skep.SOON, List.of("cat", directory.resolve(file).toString()))
        .ok()
        .replaceAll("rows [1-9]\\d*; columns \\d+;", "")
        .replaceAll("\\s+", " ");
  }

  @Test
  void the_start_up_file_gives_aliases_and_inputrc_gives_vi_mode() throws IOException {
    Files.writeString(directory.resolve("inputrc"), "set editing-mode vi\n");
    Files.writeString(
        Files.createDirectory(directory.resolve("skep")).resolve("startup"),
        "alias names='node ls --format is-{{.Hostname}}'\n");
    try (var screen = shell("export INPUTRC=$PWD/inputrc XDG_CONFIG_HOME=$PWD;")) {
      screen.type("xnames").answer("Escape").line("0x").shows("^is-node5");
      screen.press("F2").shows("HEALTHY").answer(":").line("names").shows("│ is-node5");
      leave(screen.press("F2"));
    }
  }
}
