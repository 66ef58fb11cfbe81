package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;

class PortRulesTest {
  private static Service publishing(String id, String name) {
    var service = StoredObjects.service(id, name);
    var ports = List.of(PortConfig.of("tcp", 80, 8080, "ingress"));
    return service.withSpec(service.spec().withEndpointSpec(new EndpointSpec("vip", ports)));
  }

  @Test
  void a_taken_port_is_refused_in_swarm_s_words() {
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(publishing("s1", "web"));

    assertThatThrownBy(() -> PortRules.check(draft.state(), publishing("s2", "other")))
        .hasMessageEndingWith(
            "port '8080' is already in use by service 'web' (s1) as an ingress port");
  }
}
