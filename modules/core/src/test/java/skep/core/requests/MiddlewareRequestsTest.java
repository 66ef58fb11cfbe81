package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.Middleware;

class MiddlewareRequestsTest {
  private final Draft draft = new Draft(ClusterState.EMPTY);
  private final MiddlewareRequests requests = new MiddlewareRequests(draft, Instant.EPOCH);

  private void put(String name, String option) {
    requests.put(
        List.of(
            new Middleware(
                name, Version.NONE, Instant.EPOCH, new TreeMap<>(Map.of(option, "true")))));
  }

  @Test
  void a_middleware_is_replaced_and_removed_by_its_whole_name() {
    put("lan-only", "compress");
    put("lan-only", "retry");

    assertThatThrownBy(() -> requests.remove("lan")).hasMessage("middleware lan not found");
    assertThat(draft.state().all(Middleware.KIND).values())
        .flatExtracting(Middleware::types)
        .containsExactly("retry");
    requests.remove("LAN-only@file");
    assertThat(draft.state().all(Middleware.KIND)).isEmpty();
  }

  @Test
  void names_that_no_router_could_find_are_refused() {
    assertThatThrownBy(() -> put("a@file", "compress"))
        .hasMessageContaining("invalid middleware name");
    assertThatThrownBy(() -> put("a", "basicAuth.users")).hasMessageContaining("lower case");
  }
}
