package skep.ingress;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import skep.model.Fields;
import skep.protocol.AnsweredRequest;

/// The last requests for routes that this node answered, in memory only. Requests are numbered from
/// 0, in the order in which their responses ended. It also holds the lines of the access log until
/// the daemon takes them. Any thread may call it.
public final class RequestLog implements RequestSource {
  /// Requests that are kept.
  public static final int SIZE = 1000;

  /// Longer methods, host names and paths are shortened, which bounds the memory.
  private static final int CHARS_MAX = 500;

  /// New lines of the access log are dropped once the waiting ones have reached this size.
  private static final int LINE_BYTES_MAX = 4 << 20;

  /// Entries are written over: new ones would live just long enough to fill the heap with garbage.
  private final List<Entry> kept = new ArrayList<>();

  private final List<String> lines = new ArrayList<>();
  private int lineBytes;
  private long dropped;

  /// Whether lines are waiting, or may still be on their way to the daemon.
  private volatile boolean hasUnsent;

  private long count;
  private int readers;
  private long lastEpochNanos;

  /// @param time when the response ended; later than that of all earlier ones
  /// @param taskId that answered; empty: the node itself
  @Json
  public record LoggedRequest(Instant time, String taskId, AnsweredRequest request) {}

  /// Requests that a reader has not seen.
  ///
  /// @param next number of the first one after these
  /// @param missed how many were dropped before they could be read
  /// @param lines of the access log, which only {@link #take} returns
  /// @param dropped how many lines the access log lacks
  @Json
  public record Unseen(
      List<LoggedRequest> requests, long next, long missed, List<String> lines, long dropped) {
    public Unseen {
      lines = Fields.list(lines);
    }
  }

  private static final class Entry {
    private String client = "";
    private String method = "";
    private String host = "";
    private String path = "";
    private String taskId = "";
    private int status;
    private long bytes;
    private long micros;
    private long epochNanos;
    private boolean isCut;

    LoggedRequest logged() {
      var request = new AnsweredRequest(client, method, host, path, status, bytes, micros, isCut);
      return new LoggedRequest(Instant.EPOCH.plusNanos(epochNanos), taskId, request);
    }
  }

  private synchronized void add(OpenRequest request, boolean isCut) {
    if (count < SIZE) {
      kept.add(new Entry());
    }
    var now = Instant.now();
    lastEpochNanos =
        Math.max(now.getEpochSecond() * 1_000_000_000 + now.getNano(), lastEpochNanos + 1);
    var entry = kept.get((int) (count % SIZE));
    entry.client = request.client;
    entry.method = request.method;
    entry.host = request.host;
    entry.path = request.path;
    entry.taskId = request.taskId;
    entry.status = request.status;
    entry.bytes = request.bytes;
    entry.micros = request.nanos() / 1000;
    entry.epochNanos = lastEpochNanos;
    entry.isCut = isCut;
    if (!request.line.isEmpty() && lineBytes >= LINE_BYTES_MAX) {
      dropped++;
    } else if (!request.line.isEmpty()) {
      lines.add(AccessLine.end(request.line, entry.logged(), lastEpochNanos));
      lineBytes += lines.getLast().length();
      hasUnsent = true;
    }
    count++;
    if (readers > 0) {
      notifyAll();
    }
  }

  @Override
  public synchronized Unseen from(long from, long millis) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    long left = millis;
    while (count <= from && left > 0) {
      readers++;
      try {
        wait(left);
      } finally {
        readers--;
      }
      left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    }
    long first = Math.max(from, count - kept.size());
    var unseen = new ArrayList<LoggedRequest>();
    for (long i = first; i < count; i++) {
      unseen.add(kept.get((int) (i % SIZE)).logged());
    }
    return new Unseen(unseen, Math.max(count, from), first - from, List.of(), dropped);
  }

  /// Removes the waiting lines of the access log, and the count of dropped ones.
  public synchronized Unseen take() {
    var taken = new Unseen(List.of(), count, 0, List.copyOf(lines), dropped);
    hasUnsent = !lines.isEmpty();
    lines.clear();
    lineBytes = 0;
    dropped = 0;
    return taken;
  }

  /// Gives the daemon two seconds to take the last lines.
  public void awaitTaken() {
    for (int i = 0; i < 100 && hasUnsent; i++) {
      LockSupport.parkNanos(20_000_000);
    }
  }

  public OpenRequest open() {
    return new OpenRequest();
  }

  /// The request that a client's connection has at the moment; after its end, the next one. For one
  /// thread at a time.
  public final class OpenRequest {
    private String client = "";
    private String method = "";
    private String host = "";
    private String path = "";
    private String taskId = "";
    private int status;
    private long bytes;
    private long begunNanos;
    private boolean isOpen;
    private String line = "";

    private OpenRequest() {}

    /// Sets the client's address, for this request and the next ones.
    public void from(String address) {
      client = address;
    }

    /// @param path without the query
    public void begin(String method, String host, String path) {
      begin();
      this.method = shortened(method);
      this.host = shortened(host);
      this.path = shortened(path);
    }

    /// Marks this request for the access log.
    ///
    /// @param line from {@link AccessLine#begin}
    public void keep(String line) {
      this.line = line;
    }

    private static String shortened(String text) {
      return text.length() > CHARS_MAX ? text.substring(0, CHARS_MAX) + "..." : text;
    }

    /// Memory for the texts of the last request.
    public int heldBytes() {
      return method.length() + host.length() + path.length() + line.length();
    }

    private void begin() {
      method = "";
      host = "";
      path = "";
      taskId = "";
      status = 0;
      bytes = 0;
      begunNanos = System.nanoTime();
      isOpen = true;
      line = "";
    }

    /// A response begins. Without {@link #begin}, it is the response to a malformed request.
    ///
    /// @param taskId empty: the node itself answers
    public void answered(int status, String taskId) {
      if (!isOpen) {
        begin();
      }
      this.status = status;
      this.taskId = taskId;
    }

    /// The time since the request began.
    public long nanos() {
      return System.nanoTime() - begunNanos;
    }

    public void sent(long more) {
      bytes += more;
    }

    /// Ends the request without an entry.
    public void discard() {
      isOpen = false;
    }

    /// Writes it down. Without an open request, nothing happens.
    ///
    /// @param isCut whether the connection ended before the response
    public void end(boolean isCut) {
      if (isOpen) {
        isOpen = false;
        add(this, isCut);
      }
    }
  }
}
