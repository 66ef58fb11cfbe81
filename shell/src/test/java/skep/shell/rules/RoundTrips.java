package skep.shell.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;

/// Counts the round trips that a distant client would wait for. A request belongs to the round
/// after the last one from which the client has read, so the count does not depend on timing.
final class RoundTrips implements DaemonDialer {
  private final DaemonDialer daemon;
  private final List<String> requests = new ArrayList<>();
  private int read;

  RoundTrips(Path socket) {
    this.daemon = DaemonDialer.unix(socket);
  }

  synchronized int count() {
    return read;
  }

  @Override
  public synchronized String toString() {
    return String.join("\n", requests);
  }

  @Override
  public boolean isMultiplexed() {
    return true;
  }

  private synchronized int nextRound() {
    return read + 1;
  }

  private synchronized void sent(int round, String request) {
    if (request.matches("(?s)(GET|POST|DELETE) /.*")) {
      requests.add(round + " " + request.substring(0, request.indexOf(" HTTP/")));
    }
  }

  private synchronized void readFrom(int round) {
    read = Math.max(read, round);
  }

  @Override
  public Connection dial() throws IOException {
    int round = nextRound();
    var connection = daemon.dial();
    var in =
        new FilterInputStream(connection.in()) {
          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            readFrom(round);
            return super.read(bytes, offset, length);
          }
        };
    var out =
        new FilterOutputStream(connection.out()) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            sent(round, new String(bytes, offset, length, ISO_8859_1));
            out.write(bytes, offset, length);
          }
        };
    return new StreamConnection(in, out, connection);
  }
}
