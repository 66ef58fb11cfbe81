package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.spec.RoutePage;

/// `skep maintenance` and `x-skep-pages`, in a virtual swarm.
final class MaintenanceTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private ComposeDirectory project(String name, int status, String more) throws IOException {
    return ComposeDirectory.create(directory, name)
        .compose(
            """
            services:
              web: {<<: *base, command: http 80 %d hi, labels: {skep.route.%s.test: 80/http}}
              db: *base
            %s
            """
                .formatted(status, name, more));
  }

  private static String out(String line) {
    return swarm.skep(line).exits(0).out();
  }

  private static String stateOf(String route) {
    return out("route inspect -f {{.State}} " + route).strip();
  }

  @Test
  void it_shows_everywhere_and_outlasts_up_and_down() throws IOException {
    var project = project("shop", 200, "");
    out(project.line("up"));
    var container = swarm.container("shop_web");

    assertThat(out(project.line("maintenance on -m 'Back soon' --allow 10.0.0.0/8,::1")))
        .isEqualTo(
            "shop is in maintenance, except for 10.0.0.0/8, ::1; `skep maintenance off shop` ends it\n");
    assertThat(out("maintenance ls"))
        .containsPattern("shop +project .* ago +shop.test +10.0.0.0/8,::1 +5m0s +Back soon");
    assertThat(out("route ls")).containsPattern("shop.test .* maintenance");
    assertThat(out("stack ls")).contains("MAINTENANCE").containsPattern("shop +2 +on");
    assertThat(out("compose ls")).containsPattern("shop .* on");
    assertThat(out("changes shop")).containsPattern("turn on +maintenance +shop .*Back soon");
    assertThat(swarm.container("shop_web")).isSameAs(container);

    out(project.line("compose stop web"));
    assertThat(out("route inspect -f '{{.State}} {{len .Notes}}' shop.test"))
        .isEqualTo("maintenance 0\n");
    out(project.line("down"));
    var up = swarm.skep(project("shop", 500, "").line("up")).exits(0);
    assertThat(up.err()).contains("http://shop.test is in maintenance");
    assertThat(up.out()).endsWith("http://shop.test\n");

    out("maintenance on shop.test");
    assertThat(swarm.skep("maintenance off shop").exits(0).err())
        .contains("shop.test stays in maintenance until `skep maintenance off shop.test`");
    assertThat(out("stack ls")).containsPattern("shop +2 +shop.test");
    assertThat(out("maintenance off shop.test"))
        .isEqualTo("the maintenance of shop.test has ended\n");
    assertThat(stateOf("shop.test")).isNotEqualTo("maintenance");
    assertThat(out("stack ls")).doesNotContain("MAINTENANCE");

    out("maintenance on shop");
    out(project.line("compose down --purge --yes"));
    assertThat(out("maintenance ls -q")).isEmpty();
  }

  @Test
  void mistakes_change_nothing() {
    assertThat(swarm.skep("maintenance on shpo").exits(3).err()).contains("shpo", "skep route ls");
    assertThat(swarm.skep("maintenance off shpo").exits(3).err()).contains("skep maintenance ls");
    assertThat(swarm.skep("maintenance on https://a.test/").exits(2).err()).contains("scheme");
    assertThat(swarm.skep("maintenance on --allow me a.test").exits(1).err()).contains("'me'");
    assertThat(out("maintenance ls -q")).isEmpty();
  }

  @Test
  void pages_are_deployed_changed_and_dropped_without_a_restart() throws IOException {
    var pages = "x-skep-pages: {maintenance: pages/m.html, 502: pages/e.html}";
    var project =
        project("blog", 200, pages).write("pages/e.html", "x".repeat(RoutePage.BYTES_MAX + 1));
    assertThat(swarm.skep(project.line("up")).exits(1).err())
        .containsPattern("x-skep-pages.maintenance: .*pages/m.html: there is no such file")
        .containsPattern("x-skep-pages.502: .*65537 bytes, and the limit is 64 KiB");

    out(project.write("pages/m.html", "one").write("pages/e.html", "error").line("up"));
    var container = swarm.container("blog_web");
    out(project.write("pages/m.html", "two").line("up"));
    out(project.line("env set UNUSED=1"));
    out(project.line("compose down db"));
    assertThat(out("config inspect --pretty blog_skep-page-maintenance")).contains("two");
    assertThat(out("service inspect blog_web")).contains("blog_skep-page-502");

    out(project("blog", 200, "").line("up"));
    assertThat(out("service inspect -f '{{json .Spec.Labels}}' blog_web"))
        .doesNotContain("skep.page");
    assertThat(swarm.container("blog_web")).isSameAs(container);
    out(project.line("down"));
    assertThat(out("config ls -q")).isEmpty();
  }
}
