package skep.cluster.ca;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.model.Node.NodeRole;

/// Prints how many MB a second of CPU time both ends of a connection encrypt and decrypt, for each
/// cipher in turn. As a daemon runs: with the options of `lab/jvm-options daemon`.
@Tag("slow")
@Tag("long")
final class TlsBenchmark {
  private static final int ROUNDS = 4;
  private static final int BYTES = 32 << 20;
  private static final int RECORD_BYTES = 16 << 10;

  @Test
  void megabytes_a_second() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      for (var cipher : List.of("TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256")) {
        System.out.printf("%s: %.1f MB/s%n", cipher, measure(cipher));
      }
    }
  }

  private static double measure(String cipher) throws Exception {
    var swarm = new TestSwarm("swarm1");
    var client = engine(swarm, "m1", cipher, true);
    var server = engine(swarm, "m2", cipher, false);
    var wire = ByteBuffer.allocate(2 * client.getSession().getPacketBufferSize());
    var plain = ByteBuffer.allocate(client.getSession().getApplicationBufferSize());
    client.beginHandshake();
    server.beginHandshake();
    shakeHands(client, server, wire, plain);
    var cpu = ManagementFactory.getThreadMXBean();
    long started = cpu.getCurrentThreadCpuTime();
    var sent = ByteBuffer.allocate(RECORD_BYTES);
    for (int done = 0; done < BYTES; done += RECORD_BYTES) {
      client.wrap(sent.clear(), wire.clear());
      server.unwrap(wire.flip(), plain.clear());
    }
    return BYTES / 1e6 / ((cpu.getCurrentThreadCpuTime() - started) / 1e9);
  }

  private static SSLEngine engine(TestSwarm swarm, String id, String cipher, boolean isClient)
      throws Exception {
    var identity = swarm.node(id, NodeRole.MANAGER);
    var tls =
        new SwarmTls(identity, _ -> false, InstantSource.fixed(TestSwarm.NOW))
            .mutual(Set.of(NodeRole.MANAGER));
    var engine = tls.createSSLEngine();
    engine.setUseClientMode(isClient);
    var parameters = isClient ? SwarmTls.clientParameters() : Loopback.serverParameters();
    parameters.setCipherSuites(new String[] {cipher});
    engine.setSSLParameters(parameters);
    return engine;
  }

  /// @param wire what the client sends
  private static void shakeHands(
      SSLEngine client, SSLEngine server, ByteBuffer wire, ByteBuffer plain) throws Exception {
    var back = ByteBuffer.allocate(wire.capacity());
    boolean isMoving = true;
    while (isMoving) {
      boolean isClientMoving = step(client, back, wire, plain);
      isMoving = step(server, wire, back, plain) || isClientMoving;
    }
  }

  /// @return false when the handshake is done
  private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer plain)
      throws Exception {
    switch (engine.getHandshakeStatus()) {
      case NOT_HANDSHAKING, FINISHED -> {
        if (in.position() == 0) {
          return false;
        }
        engine.unwrap(in.flip(), plain.clear());
        in.compact();
      }
      case NEED_TASK -> engine.getDelegatedTask().run();
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        engine.unwrap(in.flip(), plain.clear());
        in.compact();
      }
    }
    return true;
  }
}
