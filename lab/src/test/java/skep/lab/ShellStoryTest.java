package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Obeys;

/// The [WholeStory] in the interactive shell. Each repair is a command that the screen has advised.
@Tag("lab")
final class ShellStoryTest extends WholeStory {
  /// The end of a prompt without a command. The last exit code and time may stand at its right.
  private static final String IDLE = "›( +(✗\\d+ ?)?([\\d.]+s)?)?$";

  /// Such a prompt below the line that was typed.
  private static final String PROMPT = "(?s)› \\S.*\\n[^\\n]*" + IDLE;

  @Obeys("manager-outdated")
  @Test
  void one_shell_goes_from_the_first_host_through_a_recovery() throws IOException {
    tell();
  }

  @Override
  void bootstrap(String login) {
    screen.shows(LONG, "bootstrap apply USER@HOST");
    begin("bootstrap apply " + login).shows(LONG, "copy skep to /opt/skep");
    answer("Go on\\?", "y");
    end();
    screen.shows("^skep.* ●1/1 managers " + IDLE);
  }

  @Override
  void deploy() {
    run("up");
  }

  @Override
  void addManagers(String second, String third) {
    begin("bootstrap add --role manager %s %s".formatted(second, third));
    answer("Go on\\?", "y");
    end();
    screen.shows("●3/3 managers " + IDLE);
  }

  @Override
  void publish(String service, int port, int target) {
    run("service update --publish-add %d:%d %s".formatted(port, target, service));
  }

  @Override
  int drainWithMove(String node) {
    begin("node drain --wait " + node);
    answer("First move volume shop_data", "y");
    return Integer.parseInt(found(end(), "moving volume shop_data from \\S+ to docker-node0(\\d)"));
  }

  @Override
  void seeNodeDown(String node) {
    screen.shows(LONG, "managers 2/3 .* nodes 2/3");
    assertThat(run("node ls")).containsPattern(node + " +Down");
  }

  @Override
  void seeLostQuorum(String service) {
    screen.shows(LONG, "NO QUORUM  probably DOWN: .*nodes \\?/3");
  }

  @Override
  void recover() {
    begin("up").shows(LONG, PROMPT);
    begin(found(screen.text(), "`skep (swarm status)` asks")).shows(LONG, PROMPT);
    begin(found(screen.text(), "gone for good: `skep (swarm recover)`"));
    answer("Type the name of the swarm \\(skep\\)", "skep");
    assertThat(end()).contains("skep bootstrap apply");
    screen.shows(LONG, "managers 1/1 .* nodes 1/3");
  }

  @Override
  void returnToThreeManagers() {
    screen.shows(LONG, "managers 1/1 .* nodes 3/3");
    begin("node promote " + name(1)).shows(LONG, PROMPT);
    begin(found(screen.text(), "^hint: .*skep (bootstrap apply)$"));
    answer("Go on\\?", "y");
    end();
    screen.shows(LONG, "●3/3 managers " + IDLE);
    assertThat(run("doctor")).contains("0 problems");
  }

  private String run(String line) {
    begin(line);
    return end();
  }

  private Screen begin(String line) {
    screen.press("C-l").shows("\\A[^\\n]*" + IDLE);
    return screen.line(line);
  }

  private void answer(String question, String text) {
    screen.shows(LONG, question).line(text);
  }

  /// Waits for the command, which has to succeed, and returns the screen.
  private String end() {
    var text = screen.shows(LONG, PROMPT).text();
    System.out.printf("%tT %s%n", LocalTime.now(ZoneOffset.UTC), text.replaceAll("\\n+", "\n"));
    assertThat(text.lines().skip(1)).noneMatch(line -> line.matches(".*› +✗.*"));
    return text;
  }

  private static String found(String text, String regex) {
    var pattern = Pattern.compile(regex, Pattern.MULTILINE);
    assertThat(text).containsPattern(pattern);
    return pattern.matcher(text).results().findFirst().orElseThrow().group(1);
  }
}
