package skep.cluster.overlay.linux;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Asks other resolvers, from the host's network namespace. Blocks; thread-safe.
final class Forwarder {
  /// The timeout for each server, which is the same as in Docker's resolver.
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  /// The time within which all servers are asked. Some tasks send their queries through Docker's
  /// resolver, which gives up after 4 s.
  private static final Duration FALLBACK = Duration.ofMillis(3_500);

  private static final int SERVERS_MAX = 3;
  private static final int PORT = 53;
  private static final int DATAGRAM_BYTES = 4 * 1024;
  private static final int TRUNCATED = 0x02;

  private final Path hostSettings;
  private final int port;
  private final Duration timeout;
  private final SecureRandom random = new SecureRandom();

  Forwarder() {
    this(Path.of("/etc/resolv.conf"), PORT, TIMEOUT);
  }

  /// @param hostSettings the host's `resolv.conf`, read for each query since it changes with the
  ///   host's networks
  Forwarder(Path hostSettings, int port, Duration timeout) {
    this.hostSettings = hostSettings;
    this.port = port;
    this.timeout = timeout;
  }

  /// The first useful answer to `query`, or else the last refusal or failure of a server. The next
  /// server is asked when one fails or is slow, and the slow one may still answer.
  ///
  /// @param servers empty: those of the host
  /// @return empty when no server answered
  Optional<byte[]> ask(byte[] query, List<InetAddress> servers, boolean isStream)
      throws NoServerException {
    var asked = servers.isEmpty() ? hostServers() : servers;
    if (asked.isEmpty()) {
      throw new NoServerException();
    }
    var last = Optional.<byte[]>empty();
    int count = Math.min(asked.size(), SERVERS_MAX);
    var responses = new ExecutorCompletionService<byte[]>(Thread::startVirtualThread);
    var started = new ArrayList<Future<byte[]>>();
    try {
      for (int ended = 0; ended < count; ) {
        if (started.size() < count) {
          var server = asked.get(started.size());
          started.add(responses.submit(() -> ask(query, server, isStream, timeout.toNanos())));
        }
        var response = responses.poll(FALLBACK.toNanos() / count, TimeUnit.NANOSECONDS);
        ended += response == null ? 0 : 1;
        if (response != null && response.state() == Future.State.SUCCESS) {
          last = Optional.of(response.resultNow());
          int code = last.get()[3] & 0xf;
          if (code != DnsQuery.SERVER_FAILURE && code != DnsQuery.REFUSED) {
            break;
          }
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      started.forEach(each -> each.cancel(true));
    }
    return last;
  }

  /// The host has no resolver, so only the swarm's names can be resolved.
  static final class NoServerException extends Exception {
    private static final long serialVersionUID = 1;
  }

  private byte[] ask(byte[] query, InetAddress server, boolean isStream, long nanos)
      throws IOException {
    var asked = query.clone();
    int id = random.nextInt(0x10000);
    ByteBuffer.wrap(asked).putShort(0, (short) id);
    var address = new InetSocketAddress(server, port);
    var answer = isStream ? byStream(asked, address, nanos) : byDatagram(asked, address, nanos, id);
    if (!isAnswer(answer, id)) {
      throw new IOException("not an answer");
    }
    answer[0] = query[0];
    answer[1] = query[1];
    return answer;
  }

  private static byte[] byDatagram(byte[] query, InetSocketAddress server, long nanos, int id)
      throws IOException {
    try (var socket = new DatagramSocket()) {
      socket.connect(server);
      socket.send(new DatagramPacket(query, query.length));
      long end = System.nanoTime() + nanos;
      var packet = new DatagramPacket(new byte[DATAGRAM_BYTES], DATAGRAM_BYTES);
      while (true) {
        socket.setSoTimeout(millis(end - System.nanoTime()));
        packet.setLength(DATAGRAM_BYTES);
        socket.receive(packet);
        var answer = Arrays.copyOf(packet.getData(), packet.getLength());
        if (isAnswer(answer, id)) {
          if (answer.length == DATAGRAM_BYTES) {
            answer[2] |= TRUNCATED;
          }
          return answer;
        }
      }
    }
  }

  private static byte[] byStream(byte[] query, InetSocketAddress server, long nanos)
      throws IOException {
    try (var socket = new Socket()) {
      socket.connect(server, millis(nanos));
      socket.setSoTimeout(millis(nanos));
      var framed = ByteBuffer.allocate(2 + query.length).putShort((short) query.length).put(query);
      socket.getOutputStream().write(framed.array());
      var in = new DataInputStream(socket.getInputStream());
      var answer = new byte[in.readUnsignedShort()];
      in.readFully(answer);
      return answer;
    }
  }

  private static boolean isAnswer(byte[] message, int id) {
    return message.length >= DnsQuery.HEADER_BYTES
        && ByteBuffer.wrap(message).getShort(0) == (short) id
        && message[2] < 0;
  }

  /// At least 1: 0 would be for ever.
  private static int millis(long nanos) {
    return (int) Math.max(1, nanos / 1_000_000);
  }

  private List<InetAddress> hostServers() {
    var servers = new ArrayList<InetAddress>();
    try {
      for (var line : Files.readAllLines(hostSettings)) {
        var words = line.strip().split("\\s+");
        if (words.length > 1 && words[0].equals("nameserver")) {
          servers.add(InetAddress.ofLiteral(words[1]));
        }
      }
    } catch (IOException | IllegalArgumentException _) {
      // What can be read counts, as for the C library.
    }
    return servers;
  }
}
