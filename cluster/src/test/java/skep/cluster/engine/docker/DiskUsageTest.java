package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.protocol.NodeDisks.EngineUsage;

/// `/system/df` has lists up to API 1.52, and totals from then on.
class DiskUsageTest {
  private static final String VOLUME = "[{\"Name\":\"db\",\"UsageData\":{\"Size\":2}}]";

  @ParameterizedTest
  @ValueSource(
      strings = {
        """
        {"LayersSize":1,"Volumes":[{"Name":"db","UsageData":{"Size":2}}],
         "Containers":[{"SizeRw":3}],"BuildCache":[{"Size":4},{"Size":9,"Shared":true}]}\
        """,
        """
        {"ImageUsage":{"TotalSize":1},"VolumeUsage":{"TotalSize":2},
         "ContainerUsage":{"TotalSize":3},"BuildCacheUsage":{"TotalSize":4}}\
        """
      })
  void both_forms_give_the_same_usage(String json) throws IOException {
    try (var engine = MockEngine.of(Map.of("/system/df", json))) {
      assertThat(new DockerDisks(engine.config(), Runnable::run).measure().usage())
          .contains(new EngineUsage(1, 2, 3, 4, Optional.empty()));
    }
  }

  @Test
  void an_unknown_form_is_an_error_and_not_zero() throws IOException {
    try (var engine = MockEngine.of(Map.of("/system/df", "{\"Usage\":[]}"))) {
      var disks = new DockerDisks(engine.config(), Runnable::run).measure();

      assertThat(disks.usage()).isEmpty();
      assertThat(disks.error()).contains("reports no usage");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumes_are_listed_in_both_forms(boolean isNew) throws IOException {
    var responses =
        isNew
            ? Map.of(
                "/system/df?type=volume",
                "{\"VolumeUsage\":{\"TotalSize\":2}}",
                "/system/df?type=volume&verbose=1",
                "{\"VolumeUsage\":{\"Items\":" + VOLUME + "}}")
            : Map.of("/system/df?type=volume", "{\"Volumes\":" + VOLUME + "}");
    try (var engine = MockEngine.of(responses)) {
      assertThat(DockerDisks.volumes(new EngineHttp(engine.config(), Optional.empty())))
          .extracting(DockerVolume::name)
          .containsExactly("db");
    }
  }
}
