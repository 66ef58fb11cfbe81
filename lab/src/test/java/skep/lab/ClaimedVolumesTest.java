package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A node's own check of the volumes that deployers have taken as new, and what a reading worker
/// sees. The labels are set by hand, as the leader sets them for a deployer.
@Tag("lab")
@Tag("slow")
final class ClaimedVolumesTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String CLAIM = "skep.claimed-by";

  private final Skep skep = Skep.onFreshHosts(2);

  private String ok(String line) {
    return skep.typed(1, line).ok();
  }

  private void create(String name) {
    ok(
        "service create -d --name %1$s -e PASSWORD=hush --stop-grace-period 1s --mount src=%1$s,dst=/d %2$s"
            .formatted(name, skep.image("nginx")));
  }

  @Test
  void a_claim_holds_only_for_a_volume_that_was_made_under_it() {
    skep.form("worker");
    skep.shell(2, "docker volume create old").ok();
    Await.within(LIMIT, "it is reported", () -> ok("volume ls -q").contains("old"));
    ok("volume update --label-add %s=ci old".formatted(CLAIM));
    ok("volume create --label %s=ci new".formatted(CLAIM));
    create("old");
    create("new");

    ok("service wait --timeout 40s new");
    Await.within(
        LIMIT,
        "the node refuses the old volume",
        () -> ok("service ps --no-trunc old").contains("was not made for its stack"));
    assertThat(skep.running("old", 1, 2)).isZero();

    ok("volume update --label-rm %s old".formatted(CLAIM));
    ok("service update -d --force old");
    ok("service wait --timeout 40s old");
    ok("volume mv new");
    ok("service wait --timeout 40s new");

    ok("swarm update --worker-access read");
    assertThat(skep.typed(2, "service inspect new").ok())
        .contains("PASSWORD=")
        .doesNotContain("hush");
    assertThat(skep.typed(2, "events --since 1h --format json").ok())
        .contains("new")
        .doesNotContain("hush");
    assertThat(skep.typed(2, "service ls").ok()).contains("1/1");
  }
}
