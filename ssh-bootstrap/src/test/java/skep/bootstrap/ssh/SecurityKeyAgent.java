package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Signature;
import java.util.Arrays;
import java.util.Base64;

/// An SSH agent with one FIDO key, whose authenticator is emulated in software.
final class SecurityKeyAgent implements AutoCloseable {
  private static final String TYPE = "sk-ssh-ed25519@openssh.com";
  private static final String APPLICATION = "ssh:";
  private static final byte FAILURE = 5;
  private static final byte LIST = 11;
  private static final byte LIST_RESPONSE = 12;
  private static final byte SIGN = 13;
  private static final byte SIGN_RESPONSE = 14;

  private final KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
  private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);

  SecurityKeyAgent(Path socket) throws IOException, GeneralSecurityException {
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.startVirtualThread(this::accept);
  }

  String authorizedKey() {
    return TYPE + " " + Base64.getEncoder().encodeToString(blob()) + "\n";
  }

  private void accept() {
    try {
      while (server.isOpen()) {
        var client = server.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException _) {
      // closed
    }
  }

  private void serve(SocketChannel client) {
    try (var in = new DataInputStream(Channels.newInputStream(client))) {
      while (client.isOpen()) {
        client.write(ByteBuffer.wrap(field(respond(ByteBuffer.wrap(in.readNBytes(in.readInt()))))));
      }
    } catch (IOException | GeneralSecurityException _) {
      // the client is done, or fails to log in
    }
  }

  private byte[] respond(ByteBuffer request) throws GeneralSecurityException {
    return switch (request.get()) {
      case LIST -> join(new byte[] {LIST_RESPONSE, 0, 0, 0, 1}, field(blob()), field("token"));
      case SIGN -> {
        request.get(new byte[request.getInt()]);
        var data = new byte[request.getInt()];
        request.get(data);
        yield join(new byte[] {SIGN_RESPONSE}, field(sign(data)));
      }
      default -> new byte[] {FAILURE};
    };
  }

  private byte[] sign(byte[] data) throws GeneralSecurityException {
    byte[] presenceAndCounter = {1, 0, 0, 0, 1};
    var sha = MessageDigest.getInstance("SHA-256");
    var signature = Signature.getInstance("Ed25519");
    signature.initSign(key.getPrivate());
    signature.update(
        join(sha.digest(APPLICATION.getBytes(UTF_8)), presenceAndCounter, sha.digest(data)));
    return join(field(TYPE), field(signature.sign()), presenceAndCounter);
  }

  private byte[] blob() {
    var encoded = key.getPublic().getEncoded();
    var point = Arrays.copyOfRange(encoded, encoded.length - 32, encoded.length);
    return join(field(TYPE), field(point), field(APPLICATION));
  }

  private static byte[] field(String text) {
    return field(text.getBytes(UTF_8));
  }

  private static byte[] field(byte[] bytes) {
    return ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).array();
  }

  private static byte[] join(byte[]... parts) {
    var all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
