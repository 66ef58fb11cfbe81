package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.ComparedRoute;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.RouteLabels;
import skep.model.VisitorCounts;

/// A canary over real sockets: which requests it gets, and what is counted.
class CanaryRoutesTest extends DataPathFixture {
  private long tables = 100;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(settings, new ListeningSockets());
  }

  private Backend web(String name, int status) throws IOException {
    var web =
        new LoopbackWeb(exchange -> {
          exchange.getResponseHeaders().add("X-Task", name);
          exchange.getResponseHeaders().add("Cache-Control", "public, max-age=60, s-maxage=90");
          exchange.getResponseHeaders().add("CDN-Cache-Control", "max-age=90");
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    return TcpTask.backend(name, started(web).port());
  }

  private void serve(String label, Backend old, Optional<CanaryRoute> canary) {
    serve(label, List.of(old), canary, Optional.empty());
  }

  private void compare(Backend old, Backend fresh) {
    var compared = new ComparedRoute(new Version(7), false, List.of(fresh.taskId()));
    serve("80/http", List.of(old, fresh), Optional.empty(), Optional.of(compared));
  }

  private void serve(
      String label,
      List<Backend> own,
      Optional<CanaryRoute> canary,
      Optional<ComparedRoute> compared) {
    var spec = RouteLabels.route("a.test", label);
    var route =
        new HttpRoute(
            spec,
            "s1",
            "web",
            own,
            List.of(),
            0,
            canary,
            Optional.empty(),
            new TreeMap<>(),
            compared,
            List.of());
    var table =
        new IngressTable(
            ++tables, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  private static Optional<CanaryRoute> canary(long version, int percent, Backend task) {
    return Optional.of(new CanaryRoute(new Version(version), percent, List.of(task)));
  }

  /// The head of the response to a POST request, in lower case.
  private String post(String header) throws IOException {
    var request =
        "POST / HTTP/1.1\r\nHost: a.test\r\n%s\r\nConnection: close\r\n\r\n".formatted(header);
    try (var socket = Client.connect(port)) {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1)
          .toLowerCase(Locale.ROOT);
    }
  }

  /// The statuses of so many POST requests.
  private List<String> post(int count, String cookie) throws IOException {
    var statuses = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      statuses.add(post("Cookie: " + cookie).split(" ", 3)[1]);
    }
    return statuses;
  }

  /// The cookies of a new visitor whom this task has served.
  private String visitorOf(String task) throws IOException {
    var response = "";
    for (int i = 0; i < 100 && !response.contains("x-task: " + task); i++) {
      response = post("Cookie: a=b");
    }
    return response
        .lines()
        .filter(line -> line.startsWith("set-cookie: "))
        .map(line -> line.substring("set-cookie: ".length(), line.indexOf(';')))
        .collect(Collectors.joining("; "));
  }

  private CanaryCounts counts() {
    return path.canaries().getFirst().counts().withVisitors(Optional.empty());
  }

  private long failedVisitors() {
    var report = path.canaries().getFirst();
    return report.failed().size() + report.counts().visitors(0).failed();
  }

  @Test
  void it_gets_its_share_and_both_sides_are_counted_for_one_version() throws IOException {
    var old = web("old", 404);
    var bad = web("new", 500);
    serve("80/http", old, canary(7, 20, bad));

    int failed = Collections.frequency(post(200, "a=b"), "500");
    assertThat(failed).isBetween(10, 80);
    assertThat(counts())
        .isEqualTo(new CanaryCounts(failed, failed, 200 - failed, 0, Optional.empty()));

    serve("80/http", old, Optional.empty());
    assertThat(post(20, "a=b")).containsOnly("404");
    assertThat(path.canaries()).isEmpty();
    serve("80/http", old, canary(7, 20, bad));
    assertThat(counts().total()).isEqualTo(200);
    serve("80/http", old, canary(8, 20, bad));
    assertThat(counts()).isEqualTo(CanaryCounts.NONE);
  }

  @Test
  void a_refused_connection_counts_against_it_and_an_old_task_responds() throws IOException {
    var gone = TcpTask.naming("new");
    var old = web("old", 204);
    gone.close();
    serve("80/http", old, canary(7, 100, gone.backend()));

    assertThat(post(5, "a=b")).containsOnly("204");
    assertThat(counts()).isEqualTo(new CanaryCounts(5, 5, 0, 0, Optional.empty()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_response_that_is_cut_counts_against_the_version_that_served_it(boolean isOfNew)
      throws IOException {
    var half = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf".getBytes(ISO_8859_1);
    var cutting =
        started(
                new TcpTask(
                    "cuts",
                    client -> {
                      client.getOutputStream().write(half);
                      client.shutdownOutput();
                      client.getInputStream().readAllBytes();
                    }))
            .backend();
    var good = web("good", 204);
    compare(isOfNew ? good : cutting, isOfNew ? cutting : good);

    int cut = 0;
    for (int i = 0; i < 40; i++) {
      try {
        post("Cookie: a=b");
      } catch (IOException _) {
        cut++;
      }
    }

    assertThat(cut).isPositive();
    assertThat(counts())
        .isEqualTo(
            isOfNew
                ? new CanaryCounts(cut, cut, 40 - cut, 0, Optional.empty())
                : new CanaryCounts(40 - cut, 0, cut, cut, Optional.empty()));
  }

  @Test
  void a_request_without_a_response_counts_against_it() throws IOException {
    serve(
        "80/http", web("old", 204), canary(7, 100, started(TcpTask.dyingOnceAsked("t")).backend()));

    assertThat(post(3, "a=b")).containsOnly("502");
    assertThat(counts()).isEqualTo(new CanaryCounts(3, 3, 0, 0, Optional.empty()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"80/http", "80/http,sticky"})
  void a_browser_stays_on_its_version_and_fails_once_however_often_it_asks(String label)
      throws IOException {
    serve(label, web("old", 204), canary(7, 50, web("new", 500)));
    var ofOld = visitorOf("old");
    var ofNew = visitorOf("new");
    var before = counts();
    long failed = failedVisitors();

    assertThat(post(20, ofOld)).containsOnly("204");
    assertThat(post(20, ofNew)).containsOnly("500");

    assertThat(counts()).isEqualTo(before.plus(new CanaryCounts(20, 20, 20, 0, Optional.empty())));
    assertThat(failedVisitors()).isEqualTo(failed).isPositive();
  }

  @Test
  void sessions_and_pages_from_before_the_trial_stay_and_a_client_that_chooses_its_task_fails_once()
      throws IOException {
    var label = "80/http,sticky";
    var cookie = RouteLabels.route("a.test", label).cookie();
    serve(label, web("old", 204), canary(7, 50, web("new", 500)));

    assertThat(post(10, cookie + "=old")).containsOnly("204");
    assertThat(post(10, cookie + "=new")).containsOnly("500");
    for (int i = 0; i < 10; i++) {
      assertThat(post("Sec-Fetch-Dest: script"))
          .contains("x-task: old")
          .doesNotContain("skep-visitor");
    }

    assertThat(counts()).isEqualTo(new CanaryCounts(10, 10, 20, 0, Optional.empty()));
    assertThat(failedVisitors()).isOne();
  }

  @Test
  void shared_caches_store_neither_the_cookie_nor_the_pages_of_the_canary() throws IOException {
    serve("80/http", web("old", 204), canary(7, 50, web("new", 204)));

    for (var header : List.of("Cookie: a=b", "Cookie: " + visitorOf("new"))) {
      assertThat(post(header))
          .contains("cache-control: private, max-age=60\r\n")
          .doesNotContain("public", "cdn-cache-control");
    }
    assertThat(post("Cookie: " + visitorOf("old")))
        .contains("cache-control: public", "cdn-cache-control")
        .doesNotContain("set-cookie");
  }

  @Test
  void a_plain_update_counts_each_request_and_sets_no_cookie() throws IOException {
    compare(web("old", 204), web("new", 500));

    int failed = Collections.frequency(post(60, "a=b"), "500");

    assertThat(failed).isBetween(5, 55);
    assertThat(path.canaries().getFirst().counts().visitors())
        .contains(new VisitorCounts(failed, failed, 0, 50L * failed));
    assertThat(post("Cookie: a=b")).contains("cache-control: public").doesNotContain("set-cookie");
  }

  @ParameterizedTest
  @ValueSource(strings = {"503", "refuses", "closes"})
  void an_attempt_without_a_good_status_fails_on_either_side_even_if_it_is_repeated(String fault)
      throws IOException {
    var gone = TcpTask.naming("bad");
    gone.close();
    var bad =
        switch (fault) {
          case "503" -> web("bad", 503);
          case "refuses" -> gone.backend();
          default -> started(TcpTask.dyingOnceAsked("bad")).backend();
        };
    var good = web("good", 204);

    compare(good, bad);
    get(30);
    var first = counts();
    compare(bad, good);
    get(30);

    assertThat(first.failed()).isEqualTo(first.requests()).isPositive();
    assertThat(first.oldFailed()).isZero();
    assertThat(counts().failed()).isEqualTo(first.failed());
    assertThat(counts().oldFailed()).isEqualTo(counts().oldRequests() - first.oldRequests());
  }

  private void get(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      try (var socket = Client.connect(port)) {
        var request = "GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(ISO_8859_1));
        assertThat(socket.getInputStream().readAllBytes()).isNotEmpty();
      }
    }
  }

  @Test
  void a_request_that_an_old_task_keeps_waiting_has_failed_when_its_client_leaves()
      throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      serve(
          "80/http,sticky",
          TcpTask.backend("old", silent.getLocalPort()),
          canary(7, 10, web("new", 200)));
      var request = "GET / HTTP/1.1\r\nHost: a.test\r\nSec-Fetch-Dest: script\r\n\r\n";
      try (var client = Client.connect(port)) {
        client.getOutputStream().write(request.getBytes(ISO_8859_1));
        try (var _ = silent.accept()) {
          assertThat(path.canaries().getFirst().oldWaiting()).isEqualTo(1);
          assertThat(counts()).isEqualTo(CanaryCounts.NONE);
          Thread.sleep(ServedTrial.OLD_WAIT.plusMillis(50));
          client.shutdownOutput();

          Await.await(
              "the proxy sees that the client has left",
              () -> path.canaries().getFirst().oldWaiting() == 0);
        }
      }
    }

    assertThat(counts()).isEqualTo(new CanaryCounts(0, 0, 1, 1, Optional.empty()));
    assertThat(path.routes().getFirst().abandoned()).isEqualTo(1);
    assertThat(path.routes().getFirst().errors()).isZero();
  }
}
