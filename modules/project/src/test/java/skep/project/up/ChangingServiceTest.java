package skep.project.up;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Api;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.UserInterface;
import skep.model.ModelJson;
import skep.model.Service;
import skep.project.image.PendingPulls;

/// Updates of a service whose status the leader writes at the same time, as during a rollout.
class ChangingServiceTest {
  private static final String WEB =
      """
      {"ID":"s1","Version":{"Index":%d},"SpecVersion":{"Index":1},
       "CreatedAt":"2026-01-01T00:00:00Z","UpdatedAt":"2026-01-01T00:00:00Z",
       "Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},
               "TaskTemplate":{"ContainerSpec":{"Image":"nginx"}}}}
      """;
  private static final Service SERVICE = ModelJson.read(Service.class, WEB.formatted(1));

  @Test
  void a_pull_is_stored() {
    var api = new BusyApi(3);

    assertThat(PendingPulls.store(new QuietContext(api), SERVICE, "nginx@sha256:2")).isTrue();

    assertThat(api.stored).singleElement().asString().contains("nginx@sha256:2");
  }

  @Test
  void the_conflict_is_reported_if_the_service_never_stops_changing() {
    var api = new BusyApi(Integer.MAX_VALUE);

    assertThatThrownBy(() -> PendingPulls.store(new QuietContext(api), SERVICE, "nginx@sha256:2"))
        .hasMessage("update out of sequence");
  }

  /// The service changes after each read, until it has the last version.
  private static final class BusyApi implements Api {
    private final List<String> stored = new ArrayList<>();
    private final int lastVersion;
    private int version = 1;

    BusyApi(int lastVersion) {
      this.lastVersion = lastVersion;
    }

    @Override
    public String get(ApiPath path) {
      return WEB.formatted(version < lastVersion ? version++ : version);
    }

    @Override
    public String post(ApiPath path, String json) {
      if (!path.toString().endsWith("version=" + version)) {
        throw new ApiException(409, "update out of sequence", "OUT_OF_SEQUENCE", "");
      }
      stored.add(json);
      return "";
    }

    @Override
    public String delete(ApiPath path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public LineFeed stream(ApiPath path) {
      throw new UnsupportedOperationException();
    }
  }

  private record QuietContext(Api api) implements ProjectContext {
    @Override
    public void line(String text) {}

    @Override
    public Map<String, String> environment() {
      return Map.of();
    }

    @Override
    public Pacer pacer() {
      throw new UnsupportedOperationException();
    }

    @Override
    public UserInterface ui() {
      throw new UnsupportedOperationException();
    }
  }
}
