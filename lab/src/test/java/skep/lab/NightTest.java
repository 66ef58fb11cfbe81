package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A bad night in a minute or two, read afterwards from each of three managers. `leak` is killed
/// for memory, `loop` keeps failing, most requests to `flaky` fail, `web` responds with 502 for a
/// moment and is redeployed, and then the leader loses its power.
///
/// All tasks and requests go to the followers, because a power cut loses a node's current minute.
@Tag("slow")
final class NightTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<Integer> FOLLOWERS = List.of(2, 3);
  private static final String SILENT = "\"SilentNodes\":[\"docker-node01\"]";

  /// `/cgi-bin/fail` responds with 500. Nothing listens while `/tmp/down` exists.
  private static final String SERVER =
      """
      trap 'exit 0' TERM; mkdir -p /www/cgi-bin; echo ok >/www/index.html
      printf '#!/bin/sh\\nprintf "HTTP/1.0 500 Oops\\\\r\\\\n\\\\r\\\\n"\\n' >/www/cgi-bin/fail
      chmod +x /www/cgi-bin/fail
      while :; do
        httpd -f -p 80 -h /www & echo $! >/tmp/pid; wait $!
        while [ -e /tmp/down ]; do sleep 0.2; done
      done
      """;

  /// `tail` keeps a line without an end in its memory.
  private static final String HOLD_20_MIB = "(head -c 20971520 /dev/zero; sleep 600) | tail -n 1";

  private static final String LEAK = "sleep 2; cat /dev/zero | tail -n 1";

  /// With the rest of the minute, the next leader has the time to notice all problems.
  private static final int LATEST_SECOND_OF_CUT = 35;

  private record Request(String route, int status) {}

  private final Skep skep = Skep.onFreshHosts();
  private final List<Request> requests = new ArrayList<>();
  private final Instant start = Instant.now().truncatedTo(ChronoUnit.MINUTES);

  /// The minute of the power cut, which is the last one.
  private Instant last = start;

  @Test
  void the_night_is_visible_afterwards_from_every_manager() {
    skep.form("manager", "manager");
    new DataSwarm(skep).awaitLeadOfFirst();
    serve("web");
    serve("flaky");
    create("big", "--limit-memory 32m", HOLD_20_MIB);
    create("leak", "--limit-memory 32m --restart-condition none", LEAK);
    create("loop", "--replicas 3 --restart-delay 100ms --restart-max-attempts 1", "exit 3");
    for (int host : FOLLOWERS) {
      await(
          "h" + host + " serves the routes",
          () -> status(host, "web.probe", "/") == 200 && status(host, "flaky.probe", "/") == 200);
    }
    interruptAndRedeployWeb();
    await("all tasks have failed", () -> failures("loop") == 6 && failures("leak") == 1);
    requestFlakyUntil(
        () -> skep.typed(1, "why flaky").stdout().matches("(?s).*problem: .*flaky.*"));

    requestFlakyUntil(() -> second() >= 2 && second() <= LATEST_SECOND_OF_CUT);
    last = Instant.now().truncatedTo(ChronoUnit.MINUTES);
    skep.host(1).kill();
    requestFlakyUntil(() -> second() >= 55);
    await("the minute has ended", () -> Instant.now().isAfter(last.plusSeconds(61)));
    skep.host(1).start();
    skep.startDaemon(1);

    await("all frames have arrived", () -> tryGet(2, minute()).contains(SILENT));
    System.out.println(skep.typed(2, "stats --since 10m").stdout());
    var history = "history?" + range(start);
    for (int host : List.of(1, 3)) {
      await("h" + host + " has the same", () -> tryGet(host, history).equals(get(2, history)));
    }
    List.of(1, 2, 3).forEach(this::assertNight);
  }

  private void interruptAndRedeployWeb() {
    request("web.test", "/");
    inWeb("touch /tmp/down; kill $(cat /tmp/pid)");
    await("web is down", () -> request("web.test", "/") == 502);
    inWeb("rm /tmp/down");
    await("web is back", () -> request("web.test", "/") == 200);
    skep.ok(1, "service", "update", "-d", "--image", skep.image("nginx:2"), "web");
  }

  private void assertNight(int host) {
    assertThat(number(host, "big", "MemoryBytes")).isBetween(16L << 20, 32L << 20);
    assertThat(number(host, "big", "MemoryLimitBytes")).isEqualTo(32L << 20);
    assertThat(number(host, "big", "MemoryKills")).isZero();
    assertThat(number(host, "leak", "MemoryKills")).isPositive();
    assertThat(number(host, "loop", "Restarts")).isEqualTo(6);
    for (var route : List.of("web.test", "flaky.test")) {
      var sent = requests.stream().filter(one -> one.route.equals(route)).toList();
      assertThat(sent).noneMatch(one -> one.status == 0);
      assertThat(List.of(number(host, route, "Requests"), number(host, route, "Errors")))
          .as("requests and errors of %s", route)
          .containsExactly(
              (long) sent.size(), sent.stream().filter(one -> one.status >= 500).count());
    }

    assertThat(get(host, minute()))
        .containsPattern("\"Name\":\"leak\"[^}]*out of memory")
        .containsPattern("\"Name\":\"flaky.test\"[^}]*requests failed")
        .containsPattern("\"Name\":\"web\"[^}]*nginx:2\"")
        .contains(SILENT)
        .doesNotContain("\"Leader\":\"docker-node01");
    assertThat(total(host, "web", last)).contains("\"Partial\":true");
    assertThat(total(host, "docker-node02", last)).contains("CPUPercent", "DiskFreeBytes");
    assertThat(total(host, "docker-node01", last)).doesNotContain("CPUPercent", "Requests");
    assertThat(get(host, "incidents?" + range(start)))
        .containsPattern(
            "\"Since\":\"%s[^}]*\"Kind\":\"node\",\"Name\":\"docker-node01\""
                .formatted(last.toString().replace("Z", "")));
  }

  /// Requests to the second route, which show that the service is ready, are not counted.
  private void serve(String name) {
    create(
        name, "--publish %1$s.test:80/http --publish %1$s.probe:80/http".formatted(name), SERVER);
  }

  private void create(String name, String flags, String script) {
    var words =
        "service create -d --name %s --constraint node.hostname!=docker-node01 %s %s sh -c"
            .formatted(name, flags, skep.image("nginx:1"))
            .replace(' ', '\0');
    skep.ok(1, (words + '\0' + script).split("\0", -1));
  }

  private long failures(String service) {
    return skep.ok(1, "service", "ps", service)
        .lines()
        .filter(row -> row.contains(" Failed "))
        .count();
  }

  private void inWeb(String script) {
    for (int host : FOLLOWERS) {
      for (var container : skep.containers(host, "web")) {
        skep.host(host).exec("docker", "exec", container, "sh", "-c", script).ok();
      }
    }
  }

  /// Two of three requests fail.
  private void requestFlakyUntil(BooleanSupplier isDone) {
    await(
        "the requests to flaky have had their effect",
        () -> {
          List.of("/", "/cgi-bin/fail", "/cgi-bin/fail")
              .forEach(path -> request("flaky.test", path));
          return isDone.getAsBoolean();
        });
  }

  /// Sends a request to the followers in turn, and returns its status.
  private int request(String route, String path) {
    int status = status(FOLLOWERS.get(requests.size() % FOLLOWERS.size()), route, path);
    requests.add(new Request(route, status));
    return status;
  }

  /// 0: no response.
  private int status(int host, String route, String path) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(skep.host(host).address(), 80), 5_000);
      socket.setSoTimeout(20_000);
      var request =
          "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(path, route);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      var response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      return response.length() < 12 ? 0 : Integer.parseInt(response.substring(9, 12));
    } catch (IOException _) {
      return 0;
    }
  }

  private static long second() {
    return Instant.now().getEpochSecond() % 60;
  }

  private static void await(String what, BooleanSupplier condition) {
    Await.within(TIMEOUT, what, condition);
  }

  /// Up to the end of the last minute.
  private String range(Instant since) {
    return "since=%d&until=%d".formatted(since.getEpochSecond(), last.getEpochSecond() + 60);
  }

  private String minute() {
    return "minute?at=" + last.getEpochSecond();
  }

  private String get(int host, String query) {
    return skep.socket(host).exchange("GET", "/skep/stats/" + query, "");
  }

  /// Empty while the manager starts.
  private String tryGet(int host, String query) {
    try {
      return get(host, query);
    } catch (IllegalStateException | UncheckedIOException _) {
      return "";
    }
  }

  /// The numbers of one subject, as JSON.
  private String total(int host, String name, Instant since) {
    return find(
        "\"Total\":(\\{[^}]*})", get(host, "history?name=%s&%s".formatted(name, range(since))));
  }

  private long number(int host, String name, String field) {
    return Long.parseLong(find("\"" + field + "\":(\\d+)", total(host, name, start)));
  }

  private static String find(String pattern, String text) {
    var matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group(1);
  }
}
