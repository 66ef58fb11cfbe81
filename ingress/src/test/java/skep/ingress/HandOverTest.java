package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListenerOffer;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.SampleCertificates;

/// One data path hands its listening sockets to the next, as in an upgrade.
@EnabledOnOs(OS.LINUX)
final class HandOverTest extends DataPathFixture {
  private final ListeningSockets oldSockets = new ListeningSockets();

  @TempDir Path directory;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(settings, oldSockets);
  }

  @Test
  void old_connections_stay_and_waiting_clients_reach_the_successor() throws IOException {
    var old = (LinuxDataPath) path;
    serve(started(TcpTask.echoing("old")));
    try (var lasting = Client.connect(port)) {
      var inherited = inherit();
      old.stopAccepting();
      try (var waiting = Client.connect(port)) {
        successor(inherited, route(started(TcpTask.naming("new"))));

        assertThat(waiting.getInputStream().readAllBytes()).asString().isEqualTo("new");
      }
      lasting.getOutputStream().write(7);
      assertThat(lasting.getInputStream().read()).isEqualTo(7);
      assertThat(old.drain(Duration.ZERO)).isOne();
    }
    assertThat(old.drain(Await.LIMIT)).isZero();
  }

  @Test
  void a_udp_port_is_handed_over_beside_the_tcp_port_of_its_number() throws IOException {
    var task = started(new DatagramSocket(0, InetAddress.getLoopbackAddress()));
    task.setSoTimeout((int) Await.LIMIT.toMillis());
    var udp =
        route(
            new PublishedPort(port, "udp"),
            RouteOptions.NONE,
            List.of(TcpTask.backend("udp", task.getLocalPort())));
    var tcp = route(started(TcpTask.naming("tcp")));
    apply(tcp, udp);

    successor(inherit(), tcp, udp);
    path.close();

    started(new DatagramSocket())
        .send(new DatagramPacket(new byte[] {7}, 1, InetAddress.getLoopbackAddress(), port));
    var received = new DatagramPacket(new byte[1], 1);
    task.receive(received);
    assertThat(received.getData()).containsExactly(7);
    assertThat(Client.ask(port, "")).isEqualTo("tcp");
  }

  @Test
  void an_inherited_port_that_is_no_longer_published_is_closed() throws IOException {
    serve(started(TcpTask.naming("old")));

    successor(inherit(), route(PublishedPort.tcp(Client.freePort()), RouteOptions.NONE, List.of()));
    path.close();

    assertThatThrownBy(() -> Client.connect(port)).isInstanceOf(ConnectException.class);
  }

  @Test
  void a_socket_for_both_families_is_not_taken_for_a_port_on_ipv6() throws IOException {
    var task = started(TcpTask.naming("a"));
    serve(task);
    var inherited = inherit();
    path.close();
    var options = new RouteOptions(false, false, false, List.of("::"), false, false);
    var route = route(PublishedPort.tcp(port), options, List.of(task.backend()));
    var next =
        started(
            new LinuxDataPath(
                DataPathSettings.of("here", _ -> {}, SampleCertificates.none()), inherited));

    await("it is open", () -> next.apply(new IngressTable(1, List.of(route))).problems().isEmpty());

    assertThat(Client.ask("::1", port, "")).isEqualTo("a");
    assertThatThrownBy(() -> Client.connect(port)).isInstanceOf(ConnectException.class);
  }

  @Test
  void a_process_that_has_ended_offers_nothing() {
    var sockets = new ListeningSockets();

    sockets.inheritFrom(directory.resolve("gone"));

    assertThat(sockets.hasInherited()).isFalse();
  }

  private ListeningSockets inherit() throws IOException {
    var inherited = new ListeningSockets();
    try (var offer = new ListenerOffer(directory.resolve("offer"))) {
      offer.start(oldSockets);
      inherited.inheritFrom(directory.resolve("offer"));
      inherited.inheritFrom(directory.resolve("offer")); // duplicates are closed
    }
    return inherited;
  }

  private void successor(ListeningSockets inherited, PortRoute... routes) {
    var next =
        started(
            new LinuxDataPath(
                DataPathSettings.of("here", _ -> {}, SampleCertificates.none()), inherited));
    assertThat(next.apply(new IngressTable(1, List.of(routes))).problems()).isEmpty();
  }
}
