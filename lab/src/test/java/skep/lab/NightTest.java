package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A bad night in three minutes, read afterwards from each of three managers.
///
/// | minute | events |
/// |---|---|
/// | 0 | `leak` begins to grow; `loop` fails 50 times; a third of `flaky`'s requests fail from now on |
/// | 1 | `leak` is killed for memory; `web` responds with 502 for some seconds |
/// | 2 | `web` is redeployed; the leader loses its power |
@Tag("slow")
final class NightTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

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

  /// `tail` keeps a line without an end: 2 MiB more every 5 s, and the limit is 32 MiB.
  private static final String LEAK =
      "while :; do head -c 2097152 /dev/zero; sleep 5; done | tail -n 1";

  private record Request(int minute, int host, String route, int status) {}

  private final Skep skep = Skep.onFreshHosts();
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private Instant start = Instant.EPOCH;

  @Test
  void the_night_is_visible_afterwards_from_every_manager() {
    skep.form("manager", "manager");
    serve("web");
    serve("flaky");
    for (int host : HOSTS) {
      Await.within(
          TIMEOUT,
          "the routes are served on h" + host,
          () -> status(host, "web.test", "/") == 200 && status(host, "flaky.test", "/") == 200);
    }
    assertThat(status(1, "flaky.test", "/cgi-bin/fail")).isEqualTo(500);
    start = Instant.now().plusSeconds(62).truncatedTo(ChronoUnit.MINUTES);
    var client = CompletableFuture.runAsync(this::sendRequests, Thread::startVirtualThread);

    at(0, 1);
    create("leak", "--limit-memory 32m --restart-condition none", LEAK);
    create("loop", "--replicas 10 --restart-delay 100ms --restart-max-attempts 4", "exit 3");
    at(1, 15);
    inWeb("touch /tmp/down; kill $(cat /tmp/pid)");
    at(1, 25);
    inWeb("rm /tmp/down");
    at(2, 1);
    skep.ok(1, "service", "update", "-d", "--image", skep.image("nginx:2"), "web");
    client.join();
    int leader = skep.leader();
    skep.host(leader).kill();
    assertThat(Instant.now()).as("the power cut").isBefore(time(2, 50));
    at(3, 1);
    skep.host(leader).start();
    skep.startDaemon(leader);

    int survivor = leader % HOSTS.size() + 1;
    at(3, 10);
    var table = "stats --since %d --until %d".formatted(seconds(0), seconds(3));
    for (var name : List.of("", " leak", " web")) {
      System.out.println(skep.typed(survivor, table + name).stdout());
    }
    System.out.println(get(survivor, "incidents?" + range(0, 3)));
    assertNight(survivor, leader);
    var night = get(survivor, "history?" + range(0, 3));
    for (int host : HOSTS) {
      Await.within(
          TIMEOUT,
          "h%d has the same".formatted(host),
          () -> night.equals(tryGet(host, range(0, 3))));
      assertNight(host, leader);
    }
  }

  private void assertNight(int host, int cut) {
    assertThat(number(host, "leak", 0, "MemoryKills")).isZero();
    assertThat(number(host, "leak", 1, "MemoryKills")).isPositive();
    assertThat(number(host, "leak", 0, "MemoryBytes")).isBetween(16L << 20, 32L << 20);
    assertThat(number(host, "leak", 0, "MemoryLimitBytes")).isEqualTo(32L << 20);
    assertThat(minute(host, 1)).containsPattern("\"Name\":\"leak\"[^}]*out of memory");

    assertThat(number(host, "loop", 0, "Restarts")).isPositive();
    assertThat(number(host, "loop", 0, "Restarts") + number(host, "loop", 1, "Restarts"))
        .isEqualTo(50);

    for (int minute = 0; minute < 3; minute++) {
      for (var route : List.of("web.test", "flaky.test")) {
        int index = minute;
        var sent =
            requests.stream()
                .filter(one -> one.minute == index && one.route.equals(route))
                .filter(one -> index < 2 || one.host != cut)
                .toList();
        assertThat(sent).isNotEmpty().noneMatch(one -> one.status == 0);
        assertThat(
                List.of(
                    number(host, route, minute, "Requests"), number(host, route, minute, "Errors")))
            .as("requests and errors of %s in minute %d", route, minute)
            .containsExactly(
                (long) sent.size(), sent.stream().filter(one -> one.status >= 500).count());
      }
    }
    assertThat(number(host, "web.test", 0, "Errors")).isZero();
    assertThat(number(host, "web.test", 1, "Errors")).isGreaterThan(5);
    assertThat(minute(host, 1)).containsPattern("\"Name\":\"flaky.test\"[^}]*requests failed");

    assertThat(minute(host, 1)).containsPattern("\"Name\":\"web\"[^}]*nginx:1\"");
    assertThat(minute(host, 2)).containsPattern("\"Name\":\"web\"[^}]*nginx:2\"");

    var dead = "docker-node0" + cut;
    assertThat(total(host, "web", 1)).contains("\"Partial\":false");
    assertThat(total(host, "web", 2)).contains("\"Partial\":true");
    assertThat(total(host, dead, 1)).contains("CPUPercent", "DiskFreeBytes");
    assertThat(total(host, dead, 2)).doesNotContain("CPUPercent", "Requests");
    assertThat(minute(host, 2))
        .contains("\"SilentNodes\":[\"%s\"]".formatted(dead))
        .doesNotContain("\"Leader\":\"" + dead);
    assertThat(get(host, "incidents?" + range(0, 3)))
        .containsPattern(
            "\"Since\":\"%s[^}]*\"Kind\":\"node\",\"Name\":\"%s\""
                .formatted(time(2, 0).toString().replace("Z", ""), dead));
  }

  private void serve(String name) {
    create(name, "--replicas 2 --publish %s.test:80/http".formatted(name), SERVER);
  }

  private void create(String name, String flags, String script) {
    var words =
        "service create -d --name %s %s %s sh -c"
            .formatted(name, flags, skep.image("nginx:1"))
            .replace(' ', '\0');
    skep.ok(1, (words + '\0' + script).split("\0", -1));
  }

  private void inWeb(String script) {
    for (int host : HOSTS) {
      for (var container : skep.containers(host, "web")) {
        skep.host(host).exec("docker", "exec", container, "sh", "-c", script).ok();
      }
    }
  }

  /// Pauses around the start of each minute, so that each request belongs to one.
  private void sendRequests() {
    int sent = 0;
    for (int minute : IntStream.range(0, 3).toArray()) {
      at(minute, 4);
      while (Instant.now().isBefore(time(minute, minute < 2 ? 57 : 25))) {
        int host = HOSTS.get(sent % HOSTS.size());
        var path = sent++ / HOSTS.size() % 3 == 0 ? "/cgi-bin/fail" : "/";
        requests.add(new Request(minute, host, "web.test", status(host, "web.test", "/")));
        requests.add(new Request(minute, host, "flaky.test", status(host, "flaky.test", path)));
        LockSupport.parkNanos(Duration.ofMillis(150).toNanos());
      }
    }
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

  private Instant time(int minute, int second) {
    return start.plusSeconds(minute * 60L + second);
  }

  private long seconds(int minute) {
    return time(minute, 0).getEpochSecond();
  }

  private void at(int minute, int second) {
    while (Instant.now().isBefore(time(minute, second))) {
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  private String range(int from, int until) {
    return "since=%d&until=%d".formatted(seconds(from), seconds(until));
  }

  private String get(int host, String query) {
    return skep.socket(host).exchange("GET", "/skep/stats/" + query, "");
  }

  /// Empty while the manager starts.
  private String tryGet(int host, String range) {
    try {
      return get(host, "history?" + range);
    } catch (AssertionError | RuntimeException _) {
      return "";
    }
  }

  private String minute(int host, int minute) {
    return get(host, "minute?at=" + seconds(minute));
  }

  /// The numbers of one subject in one minute, as JSON.
  private String total(int host, String name, int minute) {
    return find(
        "\"Total\":(\\{[^}]*})",
        get(host, "history?name=%s&%s".formatted(name, range(minute, minute + 1))));
  }

  private long number(int host, String name, int minute, String field) {
    return Long.parseLong(find("\"" + field + "\":(\\d+)", total(host, name, minute)));
  }

  private static String find(String pattern, String text) {
    var matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group(1);
  }
}
