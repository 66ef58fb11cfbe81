package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Sites with a volume and a health check with Docker's defaults are back before the Engine's first
/// check, on the default Engine and on 20.10. `EarlyChecksTest` has the rules.
@Tag("lab")
@Tag("slow")
final class EarlyChecksLabTest {
  private static final String SITES =
      """
      x-base: &base {restart: always, volumes: [/data], environment: [VERSION=1, PORT=80]}
      services:
        site1:
          <<: *base
          image: IMAGES/nginx
          healthcheck: {test: "wget -qO- 127.0.0.1:$$PORT"}
          labels: {skep.route.site1.test: 80/http}
          deploy: {placement: {constraints: [node.hostname == docker-node01]}}
        site2:
          <<: *base
          image: IMAGES/checked
          labels: {skep.route.site2.test: 80/http}
          deploy: {placement: {constraints: [node.hostname == docker-node02]}}
      """;

  /// Writes the status and the seconds of each response.
  private static final String VISIT =
      """
      for site in site1 site2; do
        setsid sh -c 'until [ -e end ]; do
          curl -s -m 60 -o /dev/null -w "%{http_code} %{time_total}\\n" -H "Host: $0.test" 127.0.0.1
          sleep 0.2; done' $site >>visits 2>&1 </dev/null &
      done
      """;

  private static final String HEALTH =
      "docker inspect -f '{{.State.Health.Status}} {{len .State.Health.Log}}' ";

  private final Skep skep = Skep.onNewHosts(2, "--old-engine", "h2");

  @AfterEach
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  void sites_are_back_before_the_engines_first_check() {
    skep.form("worker");
    var push =
        """
        set -e
        docker create --name checked %s
        docker commit -c 'HEALTHCHECK CMD ["wget", "-qO-", "127.0.0.1"]' checked %2$s
        docker push -q %2$s
        """
            .formatted(skep.image("nginx"), skep.image("checked"));
    skep.shell(1, push).ok();
    var project = Project.create(skep.lab(), "sites", SITES);
    project.type("skep up").ok();
    project.type(VISIT).ok();

    project.write(SITES.replace("VERSION=1", "VERSION=2"));
    project.type("skep up").ok();
    assertUnchecked(project);
    project.type("skep restart site1 site2").ok();
    assertUnchecked(project);

    var visits = project.type("touch end; sort -rk2 visits | uniq -c -w5").ok();
    assertThat(visits.lines()).isNotEmpty().allMatch(line -> line.contains(" 200 "));

    var killed = project.containers("site2").getFirst();
    skep.host(2).exec("docker", "kill", killed).ok();
    eventually(() -> {
      assertThat(project.containers("site2")).hasSize(1).doesNotContain(killed);
      assertThat(project.type("curl -sf -m 5 -H 'Host: site2.test' 127.0.0.1").exit()).isZero();
    });
    assertUnchecked(project, 2);

    skep.host(2).sync();
    skep.host(2).kill();
    skep.host(2).start();
    skep.startDaemon(2);
    eventually(() ->
        assertThat(project.type("curl -sf -m 5 -H 'Host: site2.test' 127.0.0.1").exit()).isZero());
    assertUnchecked(project, 2);
  }

  private void assertUnchecked(Project project) {
    assertUnchecked(project, 1);
    assertUnchecked(project, 2);
  }

  private void assertUnchecked(Project project, int host) {
    var id = project.containers("site" + host).getFirst();
    assertThat(skep.shell(host, HEALTH + id).ok()).as("host " + host).isEqualTo("starting 0");
  }
}
