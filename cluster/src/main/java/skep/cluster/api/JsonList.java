package skep.cluster.api;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import skep.cluster.api.ApiResponse.LineSource;

/// A JSON array as a response. A long one is streamed, so that its size does not count against the
/// heap: each bracket, comma and element is a line.
///
/// The API repeats the spec in each task, so a list of tasks is many times larger than the state.
public final class JsonList implements LineSource {
  /// Header of a request: all daemons on its way can take a stream. Of a response: it is one.
  public static final String STREAM = "Skep-List-Stream";

  /// Lists up to this length are sent as one text.
  private static final int TEXT_CHARS_MAX = 1 << 20;

  private static final int PIECE_CHARS = 64 << 10;

  private final Iterator<String> elements;
  private List<String> pending = new ArrayList<>(List.of("["));
  private boolean isFirst = true;
  private boolean isComplete;

  private JsonList(Iterator<String> elements) {
    this.elements = elements;
  }

  /// @param elements JSON texts without line breaks; read lazily, perhaps on another thread
  public static ApiResponse of(ApiRequest request, Iterator<String> elements) {
    var list = new JsonList(elements);
    list.fill(request.header(STREAM).isPresent() ? TEXT_CHARS_MAX : Long.MAX_VALUE);
    return list.isComplete
        ? ApiResponse.rawJson(200, String.join("", list.pending))
        : ApiResponse.lines(list).withHeader(STREAM, "1");
  }

  private void fill(long chars) {
    for (long left = chars; left > 0 && elements.hasNext(); left -= pending.getLast().length()) {
      if (!isFirst) {
        pending.add(",");
      }
      isFirst = false;
      pending.add(elements.next());
    }
    if (!isComplete && !elements.hasNext()) {
      pending.add("]");
      isComplete = true;
    }
  }

  @Override
  public Optional<List<String>> next(Duration atMost) {
    fill(PIECE_CHARS);
    var lines = pending;
    pending = new ArrayList<>();
    return Optional.of(lines).filter(some -> !some.isEmpty());
  }

  /// Nothing to release, and {@link #next} never blocks.
  @Override
  public void close() {}
}
