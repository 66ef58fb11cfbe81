package skep.cluster.api.nodes;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.ingress.table.IngressFacts;
import skep.model.PortConfig;
import skep.model.ServiceSpec.EndpointSpec;
import skep.protocol.Probe;

class ProbePlanTest {
  @ParameterizedTest
  @CsvSource({"2,1", "5,4", "20,8"})
  void every_node_is_tested_by_a_bounded_number_of_others(int nodes, long testers) {
    var world =
        new World()
            .nodes(IntStream.range(0, nodes).mapToObj(i -> "n" + i).toArray(String[]::new))
            .network("app", "10.9.0.0/24", false)
            .service(World.in("app", "web", nodes))
            .run();
    var plan = new ProbePlan(world.state(), new IngressFacts(0, new TreeMap<>(), new TreeMap<>()));

    var probes = plan.nodes().stream().flatMap(node -> plan.of(node).stream()).toList();

    var paths = probes.stream().filter(probe -> probe.kind().equals(Probe.PATH)).toList();
    assertThat(paths).extracting(Probe::mtu).containsOnly(1450);
    assertThat(paths.stream().collect(groupingBy(Probe::peer, counting())).values())
        .hasSize(nodes)
        .containsOnly(testers);
    assertThat(probes)
        .filteredOn(probe -> probe.kind().equals(Probe.NAME))
        .extracting(Probe::subject)
        .hasSize(nodes)
        .containsOnly("web");
  }

  @Test
  void a_port_is_tested_only_at_an_address_of_its_family() {
    var port = PortConfig.of("tcp", 80, 4, "ingress");
    var ports =
        List.of(
            port.withHostIps(List.of("0.0.0.0")),
            port.withPublishedPort(6).withHostIps(List.of("::")));
    var web = World.spec("web", World.global()).withEndpointSpec(new EndpointSpec("vip", ports));
    var plan =
        new ProbePlan(
            new World().nodes("n1").service(web).run().state(),
            new IngressFacts(0, new TreeMap<>(), new TreeMap<>()));

    assertThat(plan.of(plan.nodes().getFirst()))
        .filteredOn(probe -> probe.kind().equals(Probe.PORT))
        .extracting(Probe::subject)
        .containsExactly("4/tcp");
  }
}
