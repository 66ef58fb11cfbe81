package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.model.RevisionSource;
import skep.protocol.RevisionInfo;
import skep.tui.lists.PlotRange;
import skep.tui.lists.RecordedData;
import skep.tui.lists.RecordedData.RecordQuery;
import skep.tui.model.DashEvent;

final class RecordPollerTest {
  @ParameterizedTest
  @CsvSource({"running, true", "failed, true", "succeeded, false"})
  void revisions_are_read_again_soon_until_the_last_has_succeeded(String verdict, boolean isSoon) {
    var time = "\"2026-01-01T00:00:00Z\"";
    var deployment =
        ModelJson.read(
            Deployment.class,
            """
            {"ID":"shop.1","Version":{"Index":1},"Stack":"shop","Cause":"files","StartedAt":%s,"Verdict":"%s"}\
            """
                .formatted(time, verdict));
    var revision =
        new RevisionInfo(
            1,
            Instant.EPOCH,
            List.of(),
            RevisionSource.NONE,
            0,
            Optional.of(deployment),
            Optional.empty());

    assertThat(RecordPoller.keptFor(List.of(revision)).toSeconds() < 60).isEqualTo(isSoon);
  }

  @Test
  void the_known_releases_stay_while_those_of_a_changed_stack_cannot_be_read(
      @TempDir Path directory) throws Exception {
    var body = "[{\"Number\":1,\"CreatedAt\":\"2026-01-01T00:00:00Z\"}]";
    var socket = directory.resolve("api");
    var events = new LinkedBlockingQueue<DashEvent>();
    try (var server =
            ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(socket));
        var poller = new RecordPoller(ApiClient.unix(socket), events::add)) {
      Thread.ofVirtual().start(() -> serveOnce(server, body));
      poller.want(query(1));
      poller.start();
      while (next(events).revisions().isEmpty()) {
        // The first response comes before the releases are read.
      }

      poller.want(query(2));

      // One response comes before the failed request, and one after it.
      for (int seen = 0; seen < 2; ) {
        var data = next(events);
        assertThat(data.revisions().get("shop")).hasSize(1);
        seen += data.query().equals(query(2)) ? 1 : 0;
      }
    }
  }

  private static RecordQuery query(long version) {
    return new RecordQuery(
        PlotRange.HOUR, Optional.empty(), "", new TreeMap<>(Map.of("shop", version)));
  }

  private static RecordedData next(LinkedBlockingQueue<DashEvent> events)
      throws InterruptedException {
    return ((DashEvent.RecordRead) requireNonNull(events.poll(1, TimeUnit.MINUTES))).data();
  }

  /// Answers the first request for releases, and refuses all other requests.
  private static void serveOnce(ServerSocketChannel server, String releases) {
    boolean isServed = false;
    while (server.isOpen()) {
      try (var client = server.accept()) {
        var request = ByteBuffer.allocate(8192);
        client.read(request);
        boolean serves = !isServed && new String(request.array(), UTF_8).contains("/revisions");
        isServed |= serves;
        var body = serves ? releases : "{}";
        client.write(
            UTF_8.encode(
                "HTTP/1.1 %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(serves ? "200 OK" : "403 Forbidden", body.length(), body)));
      } catch (IOException _) {
        // The test has closed the server.
      }
    }
  }
}
