package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.transport.DockerHttpClient.Request;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;

/// {@link DockerEngineTest} has the transport work with a real engine. This one is an engine that
/// stops in the middle of a response.
class EngineHttpTest {
  @AutoClose private ServerSocket engine;

  @BeforeEach
  void listen() throws IOException {
    engine = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  /// Asks an engine that answers with `text` and then keeps the connection open, or ends it.
  private InputStream body(String text, boolean isOpen, Duration timeout) {
    Thread.ofVirtual()
        .start(() -> {
          try (var connection = engine.accept()) {
            connection.getOutputStream().write(text.getBytes(US_ASCII));
            if (isOpen) {
              connection.getInputStream().readAllBytes();
            }
          } catch (IOException closed) {
            throw new UncheckedIOException(closed);
          }
        });
    var config =
        DefaultDockerClientConfig.createDefaultConfigBuilder()
            .withDockerHost("tcp://127.0.0.1:" + engine.getLocalPort())
            .build();
    var request = Request.builder().method(Request.Method.GET).path("/info").build();
    return new EngineHttp(config, Optional.of(timeout)).execute(request).getBody();
  }

  @Test
  void silence_in_the_middle_of_a_response_is_a_time_out() throws IOException {
    var body =
        body("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", true, Duration.ofSeconds(2));

    assertThat(body.readNBytes(4)).asString().isEqualTo("half");
    assertThatThrownBy(body::read).isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void a_response_that_was_cut_off_does_not_look_complete() {
    var body =
        body(
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n",
            false,
            Await.LIMIT);

    assertThatThrownBy(body::readAllBytes).isInstanceOf(EOFException.class);
  }
}
