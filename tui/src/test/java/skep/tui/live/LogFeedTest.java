package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.StandardProtocolFamily;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.model.ModelJson;
import skep.tui.SampleLogs;
import skep.tui.SampleSwarm;
import skep.tui.lists.Ref;
import skep.tui.logs.LogEntry;
import skep.tui.logs.LogFetch;
import skep.tui.logs.LogFilter;
import skep.tui.logs.LogScanner;
import skep.tui.logs.LogSubject;
import skep.tui.model.DashEvent;

final class LogFeedTest {

  private static String path(Ref about, String name, List<String> ids) {
    var subject = new LogSubject(about, name, ids, LogSubject.Use.VIEW, Optional.empty());
    var request = new LogScanner.Request(Instant.ofEpochSecond(7, 5), Instant.MAX, -1, true, false);
    return URLDecoder.decode(LogFeed.logs(subject, request).toString(), UTF_8);
  }

  @Test
  void the_log_of_a_service_includes_earlier_ones_with_its_name() {
    assertThat(path(Ref.service("id2"), "web", List.of("id2")))
        .isEqualTo(
            "/skep/logs?format=json&names=service:web,id2&of=id2&saved=service:web,id2"
                + "&since=7.000000005&stderr=1&stdout=1");
  }

  @Test
  void what_is_gone_is_not_looked_up() {
    assertThat(path(Ref.service("web"), "web", List.of()))
        .contains("saved=service:web&")
        .doesNotContain("of=");
    assertThat(path(Ref.task("t1"), "web.1", List.of()))
        .contains("saved=t1&")
        .doesNotContain("of=");
  }

  @Test
  void a_project_is_followed_by_its_name() {
    assertThat(path(Ref.stack("shop"), "shop", List.of("a", "b")))
        .contains("names=stack:shop&of=a,b&saved=shop&");
  }

  @Test
  void a_fast_log_waits_for_the_dashboard_and_loses_no_line(@TempDir Path directory)
      throws Exception {
    var body = new StringBuilder();
    for (int i = 0; i < 5000; i++) {
      body.append(ModelJson.write(SampleLogs.line(SampleSwarm.NOW, "web.1", "line " + i)))
          .append('\n');
    }
    var response =
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n"
            .formatted(body.length(), body);
    var subject =
        new LogSubject(Ref.service("s"), "web", List.of(), LogSubject.Use.PAGE, Optional.empty());
    var fetch =
        new LogFetch(1, subject, LogFilter.NONE, new LogFetch.Follow(Optional.empty()), false);
    var queue = new LinkedBlockingQueue<DashEvent>();
    var socket = directory.resolve("s");
    try (var server =
            ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(socket));
        var feed = new LogFeed(ApiClient.unix(socket), queue::add)) {
      feed.want(List.of(fetch));
      try (var daemon = server.accept()) {
        Channels.newOutputStream(daemon).write(response.getBytes(UTF_8));
        var entries = new ArrayList<LogEntry>();
        var batch = ((DashEvent.Logged) queue.take()).batch();
        assertThat(queue.poll(300, TimeUnit.MILLISECONDS)).isNull();
        for (; batch.failure().isEmpty(); batch = ((DashEvent.Logged) queue.take()).batch()) {
          entries.addAll(batch.entries());
          feed.handled(fetch);
        }

        assertThat(entries)
            .hasSize(5000)
            .extracting(LogEntry::id)
            .doesNotHaveDuplicates()
            .isSorted();
        assertThat(batch.failure()).isEqualTo("the daemon ended the stream");
      }
    }
  }
}
