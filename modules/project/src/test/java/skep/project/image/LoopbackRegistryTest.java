package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.text.Sha256;

final class LoopbackRegistryTest {
  private static final byte[] CONFIG = "{\"os\":\"linux\"}".getBytes(UTF_8);
  private static final byte[] LAYER = "private content".getBytes(UTF_8);
  private static final String UPLOAD = "blobs/uploads/1";

  @TempDir Path directory;
  @AutoClose private LoopbackRegistry registry;
  private UploadedBlobs uploads;

  @BeforeEach
  void open() throws IOException {
    var image =
        new InspectedImage(
            Sha256.digest(CONFIG),
            List.of(Sha256.digest(LAYER)),
            1000,
            Optional.empty(),
            "",
            Optional.empty(),
            "");
    uploads = new UploadedBlobs(image, () -> Files.createTempFile(directory, "", ""));
    registry = LoopbackRegistry.open(uploads);
  }

  private String send(String head, byte[] body) throws IOException {
    var address = URI.create("http://" + registry.repository());
    try (var socket = new Socket(address.getHost(), address.getPort())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(head.getBytes(UTF_8));
      socket.getOutputStream().write(body);
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private String request(String method, String path, byte... body) throws IOException {
    return send(
        "%s /v2/skep-export/%s HTTP/1.1\r\nContent-Length: %d\r\n\r\n"
            .formatted(method, path, body.length),
        body);
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(packed)) {
      out.write(bytes);
    }
    return packed.toByteArray();
  }

  @Test
  void the_image_is_accepted_and_never_served() throws IOException {
    var digest = Sha256.digest(gzip(LAYER));
    assertThat(request("HEAD", "blobs/" + digest)).startsWith("HTTP/1.1 404");

    request("PATCH", UPLOAD, CONFIG);
    request("PATCH", UPLOAD, gzip(LAYER));
    request("PUT", UPLOAD + "?digest=" + digest.replace(":", "%3A"));

    assertThat(uploads.config().bytes()).isEqualTo(CONFIG);
    assertThat(uploads.layers()).containsOnlyKeys(Sha256.digest(LAYER));
    assertThat(request("HEAD", "blobs/" + digest)).startsWith("HTTP/1.1 200");
    for (var path : List.of("blobs/" + digest, "blobs/" + Sha256.digest(CONFIG), UPLOAD)) {
      assertThat(request("GET", path)).startsWith("HTTP/1.1 404").endsWith("\r\n\r\n");
    }
  }

  @Test
  void other_content_and_too_much_are_refused() throws IOException {
    assertThat(request("PATCH", UPLOAD, "{}".getBytes(UTF_8))).startsWith("HTTP/1.1 403");
    assertThat(request("PATCH", UPLOAD, gzip(CONFIG))).contains("not a layer of the image");
    assertThat(request("PATCH", UPLOAD, gzip(new byte[20_000]))).contains("larger than the image");
    assertThat(request("PATCH", UPLOAD, new byte[3_000])).contains("larger than the image");

    assertThat(directory).isEmptyDirectory();
    assertThat(uploads.layers()).isEmpty();
    assertThatIOException().isThrownBy(uploads::config);
  }

  @Test
  void a_tls_handshake_gets_a_plain_response() throws IOException {
    assertThat(send("", new byte[] {0x16, 3, 1, 0, 5})).startsWith("HTTP/1.1 403");
  }

  @Test
  void only_its_own_probe_counts() throws IOException {
    try (var other = LoopbackRegistry.open(uploads)) {
      request("HEAD", other.probeReference().replaceFirst(".*@", "manifests/"));
    }
    assertThat(registry.wasProbed()).isFalse();

    request("HEAD", registry.probeReference().replaceFirst(".*@", "manifests/"));
    assertThat(registry.wasProbed()).isTrue();
  }
}
