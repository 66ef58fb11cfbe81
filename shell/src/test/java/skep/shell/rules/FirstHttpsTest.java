package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.StatusTexts;

/// The first deployment of a route that needs a certificate from a CA.
final class FirstHttpsTest {
  @TempDir Path directory;

  @Test
  void up_waits_for_a_slow_proxy_and_fails_only_at_a_definite_fault() throws IOException {
    var shop =
        ComposeDirectory.create(directory, "shop")
            .compose(
                "services: {web: {<<: *base, command: http 80 200 hi, labels: {skep.route.shop.example.com: '80'}}}");
    try (var swarm = new VirtualSwarm()) {
      // Nothing listens at this CA, so an order fails at once.
      var ca = "https://127.0.0.1:%d/directory".formatted(ScriptedSwarm.freePort());
      swarm.skep("swarm update --acme-host-check=false --acme-url " + ca).exits(0);
      swarm.reportPortFaults(new PortFault(PublishedPort.tcp(80), "OTHER", StatusTexts.NO_PROXY));
      swarm.skep(shop.line("compose up -d")).exits(0);
      swarm.skep("stack wait shop").exits(8);

      var late = swarm.skep(shop.line("up --timeout 20s")).exits(5);

      assertThat(late.out())
          .contains("shop.example.com: port 80 is not open yet on node1", StatusTexts.NO_PROXY);
      assertThat(late.err()).contains("skep route inspect --pretty shop.example.com");
      swarm.skep("certificate ls -q").prints("");

      swarm.reportPortFaults();
      var failed = swarm.skep(shop.line("compose up --wait")).exits(1);

      assertThat(failed.err()).contains("no certificate", ca, "route inspect --pretty");
    }
  }
}
