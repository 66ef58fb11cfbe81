package skep.project.origin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.common.UserError;
import skep.spec.DataMounts;
import skep.text.JsonText;

final class ComposeContainersTest {
  @Test
  void only_containers_that_compose_has_made_count() {
    var containers =
        """
        [{"Names": ["/shop-web-1"], "Labels": {"com.docker.compose.config-hash": "1a"}},
         {"Names": ["/shop-db-1", "/shop-web-1/db"], "Labels": {"com.docker.compose.config-hash": "2b"}},
         {"Names": ["/of-an-image-that-compose-built"], "Labels": {}},
         {"Names": ["/task"],
          "Labels": {"com.docker.compose.config-hash": "3c", "com.docker.swarm.task.id": "t1"}}]
        """;

    assertThat(refusal(containers)).hasMessageEndingWith("host: shop-db-1, shop-web-1");
  }

  @Test
  void anonymous_volumes_are_copied_between_the_stop_and_the_removal() {
    var volume = "a".repeat(64);
    var containers =
        """
        [{"Names": ["/web"],
          "Labels": {"@config-hash": "1a", "@service": "my.web", "@container-number": "2"},
          "Mounts": [{"Name": "VOLUME", "Destination": "/var/www"},
                     {"Name": "shop_data", "Destination": "/data"},
                     {"Source": "/srv", "Destination": "/srv"}]},
         {"Names": ["/run"], "Labels": {"@config-hash": "1a", "@oneoff": "True"},
          "Mounts": [{"Name": "VOLUME", "Destination": "/var/www"}]}]
        """
            .replace("@", "com.docker.compose.")
            .replace("VOLUME", volume);

    assertThat(refusal(containers).hint())
        .containsOnlyOnce("volume create")
        .containsSubsequence(
            "`docker stop run web && ",
            volume,
            "create shop_my-web-www-",
            ".2)) && docker rm run web`",
            "at web:/var/www;");
  }

  @Test
  void two_versions_give_two_choices_and_no_data_moves_under_a_running_task() {
    var own = DataMounts.anonymousVolume("shop_web", "/www").replace("{{.Task.Slot}}", "1");
    var containers =
        """
        [{"Names": ["/web"],
          "Labels": {"@config-hash": "1a", "@service": "web", "@container-number": "1"},
          "Mounts": [{"Name": "%s", "Destination": "/www"}, {"Name": "%s", "Destination": "/new"}]},
         {"Names": ["/task"], "State": "running", "Labels": {"com.docker.swarm.task.id": "t1"},
          "Mounts": [{"Name": "%s"}]}]
        """
            .formatted("a".repeat(64), "b".repeat(64), own)
            .replace("@", "com.docker.compose.");

    var parts = refusal(containers, own, own + "-aside-1").hint().split("`", -1);

    assertThat(parts[0]).contains("two versions", "web:/www", "a".repeat(64), own);
    assertThat(parts[1]).contains("stop web && ", "create shop_web-new-").doesNotContain(own);
    assertThat(parts[3])
        .contains("stop web task && ", "create shop_web-new-")
        .endsWith("create " + own + "-aside-2)) && docker rm web");
    assertThat(parts[4]).contains("aside in the volume " + own + "-aside-2");
  }

  private static UserError refusal(String containers, String... volumes) {
    var found = ComposeContainers.of("shop", JsonText.read(containers));
    return catchThrowableOfType(UserError.class, () -> found.requireNone(() -> List.of(volumes)));
  }
}
