package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The [WholeStory] in the dashboard, with its menus and repairs alone: no command is typed.
@Tag("lab")
@Tag("slow")
final class DashboardStoryTest extends WholeStory {
  @Test
  void one_dashboard_goes_from_the_first_host_through_a_recovery() throws IOException {
    tell("dash");
  }

  @Override
  void bootstrap(String login) {
    screen.shows(LONG, "Welcome to skep");
    choose("b", "make a swarm").type(login).answer("Enter");
    confirm("bootstrap apply");
    agree("Go on\\?");
    end();
    screen.shows(LONG, "HEALTHY");
  }

  @Override
  void deploy() {
    screen.shows(LONG, "Nothing runs here yet");
    choose("e", "deploy this directory's project");
    confirm("up");
    end();
  }

  @Override
  void addManagers(String second, String third) {
    screen.press("2").shows(LONG, name(1));
    choose("g", "add hosts as managers").type(second + " " + third).answer("Enter");
    confirm("bootstrap add --role manager");
    agree("Go on\\?");
    end();
    for (int host = 2; host <= 3; host++) {
      screen.shows(LONG, name(host) + " +(manager|leader) +ready");
    }
  }

  @Override
  void publish(String service, int port, int target) {
    select("3", service);
    choose("l", "listen: publish a port").type(port + ":" + target).answer("Enter");
    confirm("service update");
    screen.press("5").shows(LONG, port + "/tcp +" + service);
  }

  @Override
  int drainWithMove(String node) {
    select("2", node);
    choose("d", "drain");
    confirm("node drain --move-volumes");
    var moved =
        Pattern.compile("moving volume shop_data from \\S+ to docker-node0(\\d)").matcher(end());
    assertThat(moved.find()).isTrue();
    screen.press("Escape").shows(LONG, name(2) + " ");
    return Integer.parseInt(moved.group(1));
  }

  @Override
  void seeNodeDown(String node) {
    screen.shows(LONG, node + " .* DOWN").shows(LONG, "quorum at risk");
  }

  @Override
  void seeLostQuorum(String service) {
    screen.press("1").shows(LONG, "NO QUORUM").shows(LONG, "(?i)probably down.*" + service);
  }

  @Override
  void recover() {
    screen.shows(LONG, "3 +gone for good").press("3").shows("Type skep and Enter");
    screen.type("skep").answer("Enter");
    end();
    screen.shows(LONG, "NODES 3: 1 DOWN 1 DOWN DRAIN 1 ready");
  }

  @Override
  void returnToThreeManagers() {
    screen
        .shows(LONG, "was a manager before the swarm was recovered")
        .shows(LONG, "NODES 3: (?!.*DOWN).*2 ready");
    screen.press("i").shows("Repair ").shows("skep bootstrap apply").answer("1");
    agree("Go on\\?");
    end();
    screen.press("Escape").answer("7");
    for (int host = 1; host <= 3; host++) {
      screen.shows(LONG, name(host) + "[ *]+(leader|voter) +● yes");
    }
    screen.shows(LONG, "quorum ok");
  }

  private void select(String view, String name) {
    screen.press(view, "/").type(name).answer("Enter").shows(LONG, "> " + name);
  }

  private Screen choose(String letter, String label) {
    return screen.press("a").shows(LONG, " " + letter + "  " + label).answer(letter);
  }

  private void confirm(String command) {
    screen.shows("\\$ skep " + command).answer("y");
  }

  private void agree(String question) {
    screen.shows(LONG, question).answer("y").answer("Enter");
  }

  /// Waits for the command in its window, which has to succeed, and closes the window.
  private String end() {
    var text = screen.shows(LONG, "│ (done|FAILED: exit \\d+) +│").text();
    assertThat(text).doesNotContain("FAILED: exit");
    screen.answer("Enter");
    return text;
  }
}
