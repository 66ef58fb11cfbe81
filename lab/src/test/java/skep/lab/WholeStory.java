package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/// A person without a context runs a swarm of three real hosts from one process in a real terminal,
/// from the first host to a recovery. Subclasses say which keys do each step. The test itself only
/// switches hosts off and on, and sends requests as a visitor.
@SuppressWarnings("NullAway.Init") // set when the story begins
abstract class WholeStory {
  static final Duration LONG = Duration.ofMinutes(2);
  static final int PORT = 8080;

  /// The store writes its page once, so the same page proves that the volume is the same.
  private static final String COMPOSE =
      """
      services:
        web:
          image: IMAGE
          restart: always
          labels: {skep.route.shop.test: '80,tls=off'}
        store:
          image: IMAGE
          restart: always
          command: sh -c 'cd /usr/share/nginx/html; test -s page || hostname >page; exec httpd -f'
          stop_grace_period: 1s
          volumes: ['data:/usr/share/nginx/html']
      volumes: {data: {}}
      """;

  @TempDir Path home;
  BareHosts hosts;
  Screen screen;

  /// @param command that opens the interface
  final void tell(String... command) throws IOException {
    assumeTrue(Screen.isThere(), "lab: there is no tmux");
    hosts = BareHosts.three();
    open(command);

    bootstrap(hosts.login(1));
    deploy();
    visit(1, "shop.test", 80, "/");
    addManagers(hosts.login(2), hosts.login(3));
    publish("shop_store", PORT, 80);
    var page = visit(3, "any", PORT, "/page");

    int dataHost = drainWithMove(name(1));
    assertThat(visit(dataHost, "any", PORT, "/page")).isEqualTo(page);

    hosts.host(1).kill();
    seeNodeDown(name(1));

    hosts.host(dataHost).sync();
    hosts.host(dataHost).kill();
    seeLostQuorum("shop_store");
    recover();
    visit(5 - dataHost, "shop.test", 80, "/");

    for (int number : List.of(1, dataHost)) {
      hosts.host(number).start();
      // A lab host has no init system that would do this.
      hosts.sh(number, "/etc/init.d/skep start");
    }
    returnToThreeManagers();
    for (int number = 1; number <= 3; number++) {
      assertThat(visit(number, "any", PORT, "/page")).isEqualTo(page);
    }
  }

  abstract void bootstrap(String login);

  abstract void deploy();

  abstract void addManagers(String second, String third);

  abstract void publish(String service, int port, int target);

  /// @return the number of the host that has the volume afterwards
  abstract int drainWithMove(String node);

  abstract void seeNodeDown(String node);

  /// @param service whose only task was on a host that is off
  abstract void seeLostQuorum(String service);

  /// Returns when the view shows the swarm of one manager.
  abstract void recover();

  abstract void returnToThreeManagers();

  static String name(int host) {
    return "docker-node0" + host;
  }

  private void open(String... command) throws IOException {
    var shop = Files.createDirectory(home.resolve("shop"));
    Files.writeString(
        shop.resolve("compose.yaml"), COMPOSE.replace("IMAGE", hosts.lab().image("nginx")));
    var line = "cd %s && %s".formatted(shop, String.join(" ", Operator.at(home).command(command)));
    screen = new Screen(150, 70, Map.of("TERM", "xterm-256color", "LC_ALL", "C.UTF-8"), line);
  }

  /// Waits for a page, and returns it.
  private String visit(int host, String name, int port, String path) {
    var url = "http://%s:%d%s".formatted(hosts.host(host).address(), port, path);
    var request = List.of("curl", "-fsS", "-m", "5", "--noproxy", "*", "-H", "Host: " + name, url);
    var page = new StringBuilder();
    Await.within(
        LONG, url + " answers", () -> !page.append(Result.of(LONG, request).stdout()).isEmpty());
    return page.toString();
  }

  @AfterEach
  final void returnHosts() {
    if (screen != null) {
      screen.close();
      Operator.at(home).disconnect();
    }
    if (hosts != null) {
      hosts.close();
    }
  }
}
