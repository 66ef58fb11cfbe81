package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.text.JsonText;

final class RunOrderTest {
  @Test
  void a_run_waits_for_none_of_its_services_dependencies() {
    var service =
        JsonText.read(
            """
            {"Name":"shop_web","SkepDependsOn":{"shop_db":"service_healthy"},
             "Labels":{"skep.compose":"true","skep.compose.after":"shop_cache"},
             "TaskTemplate":{"ContainerSpec":{"Image":"web"}}}
            """);

    var run = ServiceRun.spec(service, List.of("true"), List.of());

    assertThat(run.get("SkepDependsOn").isPresent()).isFalse();
    assertThat(run.get("Labels").fields()).containsOnlyKeys("skep.compose");
  }
}
