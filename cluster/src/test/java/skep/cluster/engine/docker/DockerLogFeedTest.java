package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.transport.DockerHttpClient;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.engine.LineJoiner;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;

/// Whole lines from a stand-in for the Engine, which stores 16 KiB in each entry.
class DockerLogFeedTest {
  private static final int ENTRY = 16 << 10;

  private final List<byte[]> entries = new ArrayList<>();
  private boolean isTerminal;

  private void entry(int stream, int second, byte[] bytes) {
    var stamp = "2026-01-01T00:00:%02d.000000000Z ".formatted(second).getBytes(UTF_8);
    var entry = ByteBuffer.allocate((isTerminal ? 0 : 8) + stamp.length + bytes.length);
    if (!isTerminal) {
      entry.putInt(stream << 24).putInt(stamp.length + bytes.length);
    }
    entries.add(entry.put(stamp).put(bytes).array());
  }

  private void write(List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      var bytes = (lines.get(i) + "\n").getBytes(UTF_8);
      for (int at = 0; at < bytes.length; at += ENTRY) {
        entry(1, i, Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + ENTRY)));
      }
    }
  }

  private record Answer(InputStream getBody) implements DockerHttpClient.Response {
    @Override
    public int getStatusCode() {
      return 200;
    }

    @Override
    public Map<String, List<String>> getHeaders() {
      return Map.of();
    }

    @Override
    public void close() {}
  }

  private final class Engine implements DockerHttpClient {
    @Override
    public Response execute(Request request) {
      var tail = request.path().split("tail=", -1);
      int first = tail.length == 1 ? 0 : Math.max(0, entries.size() - Integer.parseInt(tail[1]));
      var body = new ByteArrayOutputStream();
      entries.subList(first, entries.size()).forEach(body::writeBytes);
      return new Answer(new ByteArrayInputStream(body.toByteArray()));
    }

    @Override
    public void close() {}
  }

  private List<LogPiece> read(Optional<Integer> tail) throws IOException, InterruptedException {
    var request = new LogRequest(false, Optional.empty(), Optional.empty(), tail, true, true);
    var log = new DockerLogFeed(new Engine(), "c", request);
    log.copy();
    return log.feed().next(Duration.ZERO).orElse(List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lines_are_whole_and_tail_counts_them(boolean hasTerminal) throws Exception {
    isTerminal = hasTerminal;
    var lines =
        List.of(
            "x".repeat(60_000),
            "{\"msg\":\"error\",\"pad\":\"%s\"}".formatted("x".repeat(1_500)),
            "",
            "x".repeat(993) + "2020-01-01T00:00:00.000000000Z is text",
            "x".repeat(ENTRY),
            "x" + "ä".repeat(20_000),
            "last error",
            "x".repeat(LineJoiner.LINE_BYTES_MAX));
    write(lines);

    assertThat(read(Optional.empty()))
        .noneMatch(piece -> piece.isPartial() || piece.isBase64())
        .extracting(LogPiece::text)
        .isEqualTo(lines);
    for (int tail = 0; tail < 10; tail++) {
      assertThat(read(Optional.of(tail)).stream().map(LogPiece::text))
          .containsExactlyElementsOf(lines.subList(Math.max(0, 8 - tail), 8));
    }
  }

  @Test
  void a_longer_line_is_cut_between_characters() throws Exception {
    var line = "x" + "ä".repeat(300_000);
    write(List.of(line, "next"));

    var pieces = read(Optional.empty());

    assertThat(pieces).extracting(LogPiece::isPartial).containsExactly(true, true, false, false);
    assertThat(pieces.get(0).text() + pieces.get(1).text() + pieces.get(2).text()).isEqualTo(line);
  }

  @Test
  void streams_stay_apart_and_the_last_bytes_are_not_lost() throws Exception {
    entry(1, 1, "an err".getBytes(UTF_8));
    entry(2, 2, new byte[] {(byte) 0xFF, '\n'});
    entry(1, 1, "or\n".getBytes(UTF_8));
    entry(1, 3, "no end".getBytes(UTF_8));

    assertThat(read(Optional.empty()).stream())
        .map(it -> "%s %b %b".formatted(it.text(), it.isError(), it.isPartial()))
        .containsExactly("/w== true false", "an error false false", "no end false true");
    assertThat(read(Optional.of(1))).extracting(LogPiece::text).containsExactly("no end");
  }
}
