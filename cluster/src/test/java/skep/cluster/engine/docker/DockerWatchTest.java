package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.engine.Engine.EngineListener;
import skep.model.NodeDescription.EngineOutage;

/// The engine here keeps its event stream open, and answers pings only while it does not hang.
class DockerWatchTest {
  private final BlockingQueue<String> reports = new LinkedBlockingQueue<>();
  private volatile boolean hangsAfterEvents = true;
  private volatile boolean isHung;

  @Test
  void an_open_event_stream_does_not_hide_a_hung_engine() throws Exception {
    try (var engine = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Thread.startVirtualThread(() -> accept(engine));
      var config =
          DefaultDockerClientConfig.createDefaultConfigBuilder()
              .withDockerHost("tcp://127.0.0.1:" + engine.getLocalPort())
              .build();
      var client = DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.empty()));
      var ping = new EnginePing(config, Duration.ofMillis(20), Duration.ofMillis(500));
      try (var _ = DockerWatch.ofTasks(client, ping, "swarm", new Listener(), _ -> {})) {
        assertThat(reports.poll(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("SILENT");
        hangsAfterEvents = false;
        isHung = false;
        var next = "SILENT";
        while ("SILENT".equals(next)) {
          next = reports.poll(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
        }
        assertThat(next).isEqualTo("reachable true");
      }
    }
  }

  private void accept(ServerSocket engine) {
    try {
      while (true) {
        var connection = engine.accept();
        Thread.startVirtualThread(() -> serve(connection));
      }
    } catch (IOException _) {
      // The test is over.
    }
  }

  private void serve(Socket connection) {
    try (connection) {
      var in = new BufferedReader(new InputStreamReader(connection.getInputStream(), US_ASCII));
      var out = connection.getOutputStream();
      if (String.valueOf(in.readLine()).contains("/events")) {
        isHung = hangsAfterEvents;
        out.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n".getBytes(US_ASCII));
      } else if (!isHung) {
        out.write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nOK".getBytes(US_ASCII));
      }
      in.transferTo(Writer.nullWriter());
    } catch (IOException _) {
      // The client has closed the connection.
    }
  }

  private final class Listener implements EngineListener {
    @Override
    public void changed(String taskId) {
      reports.add("changed " + taskId);
    }

    @Override
    public void reachable(boolean reachable) {
      reports.add("reachable " + reachable);
    }

    @Override
    public void outage(EngineOutage outage) {
      reports.add(outage.name());
    }
  }
}
