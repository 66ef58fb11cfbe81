package skep.bootstrap.relay;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;

/// `skep __relay SOCKET [FINGERPRINT]`: a manager's end of the one SSH channel that carries all
/// requests of a login. It opens a connection to the daemon for each, so the daemon checks each one
/// as if it had come alone.
public final class RelayProcess {
  /// Its first line of output.
  public static final String GREETING = "skep-relay-1";

  /// Without traffic, sshd would not notice for hours that a laptop has gone.
  private static final Duration PING_PERIOD = Duration.ofMinutes(1);

  private RelayProcess() {}

  /// @param arguments the daemon's socket; for the users' socket also the key that has logged in
  public static int run(List<String> arguments) {
    var socket = Path.of(arguments.getFirst());
    var preface = arguments.size() > 1 ? arguments.get(1) + "\n" : "";
    try (var out = new FileOutputStream(FileDescriptor.out)) {
      out.write((GREETING + "\n").getBytes(US_ASCII));
      var wire = new StreamConnection(new FileInputStream(FileDescriptor.in), out, out);
      var multiplexer = Multiplexer.server(wire, () -> dial(socket, preface));
      while (!multiplexer.awaitEnd(PING_PERIOD)) {
        multiplexer.ping();
      }
      return 0;
    } catch (IOException | InterruptedException _) {
      return 1;
    }
  }

  private static DaemonDialer.Connection dial(Path socket, String preface) throws IOException {
    try {
      var connection = DaemonDialer.unix(socket).dial();
      connection.out().write(preface.getBytes(US_ASCII));
      return connection;
    } catch (IOException e) {
      throw new IOException("no answer at " + socket, e);
    }
  }
}
