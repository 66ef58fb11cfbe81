package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.RouteInfo;
import skep.health.ProblemKind;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages.ImageUse;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.keys.Key;
import skep.tui.lists.Fetched;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.model.DemoMode;
import skep.tui.model.Panes;
import skep.tui.model.View;
import skep.tui.screens.DashView;

/// Secrets, configs, jobs, images, history, a service's page and the demo's keys.
final class ListScreensTest {
  private static final Size SMALL = new Size(80, 24);

  @ParameterizedTest
  @CsvSource({
    "views, 0",
    "secrets, : s e c Enter",
    "secret, : s e c Enter Enter",
    "configs, : c f g Enter",
    "jobs, : j o b s Enter",
    "images, : i m g Enter",
    "history, : h i s t o r y Enter",
    "change, : h i s t o r y Enter j Enter",
    "service-page, 3 / w e b Enter Enter",
    "stack-revisions, : s t a c k Enter Enter",
    "revision, : s t a c k Enter Enter Tab j Enter",
  })
  void a_screen_looks_as_it_did(String name, String keys) {
    for (var size : List.of(SMALL, new Size(160, 45))) {
      Golden.check(
          "%s-%dx%d".formatted(name, size.width(), size.height()), SampleShop.after(size, keys));
    }
  }

  @ParameterizedTest
  @CsvSource({"1", ": r o u t e Enter", ": s t a c k Enter", "3 / w e b Enter Enter"})
  void maintenance_is_shown_and_is_a_warning(String keys) {
    var route =
        ModelJson.read(
            RouteInfo.class,
            """
            {"Route":"shop.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
             "Tls":"","State":"maintenance","Maintenance":"shop"}
            """);
    var before = SampleShop.after(new Size(160, 45), keys);
    var model = SampleSwarm.withNews(before, SampleSwarm.observed(List.of(route)));

    assertThat(screen(before)).doesNotContain("maintenance");
    assertThat(screen(model)).contains("maintenance");
    assertThat(model.dashRows().problemList())
        .anyMatch(it -> it.kind() == ProblemKind.MAINTENANCE && !it.isError());
  }

  @Test
  void every_view_with_a_name_opens_from_the_list_of_views() {
    var list = SampleShop.after(SMALL, "0");
    var opened = new ArrayList<View>();
    for (int row = 0; row < Panes.count(list.dashRows(), list.here(), 0); row++) {
      opened.add(pressed(list, "Enter").model().here().view());
      list = pressed(list, "j").model();
    }

    assertThat(opened)
        .contains(View.VOLUMES, View.IMAGES, View.SECRETS, View.CONFIGS, View.JOBS, View.HISTORY)
        .containsExactlyElementsOf(
            Stream.of(View.values())
                .filter(view -> !view.words().isEmpty() && view != View.VIEWS)
                .toList());
  }

  @Test
  void a_service_page_keeps_its_lists_on_the_smallest_terminal() {
    assertThat(screen(SampleShop.after(DashModel.SMALLEST, "3 / w e b Enter Enter")))
        .contains("https://shop.example.com", "> web.1", "task failed");
  }

  @Test
  void data_is_requested_only_while_its_view_is_shown() {
    var opened = pressed(SampleShop.after(SMALL, ": i m g"), "Enter");

    assertThat(opened.calls())
        .containsExactly(new DashCall.Poll(Optional.of(new Fetched.Request.Images())));
    assertThat(pressed(opened.model(), "j").calls()).isEmpty();
    assertThat(pressed(opened.model(), "1").calls())
        .containsExactly(new DashCall.Poll(Optional.empty()));
  }

  @Test
  void an_image_whose_configs_are_hidden_shows_its_id() {
    var variant = new ImageVariant(new Platform("amd64", "linux"), "", List.of(), 1, List.of());
    var hidden = PushedImage.of("bank-web:1", List.of(variant)).withId("0123456789ab");
    var polled = new DashEvent.Polled(Fetched.of(List.of(new ImageUse(hidden, List.of(), true))));

    assertThat(
            screen(SampleSwarm.after(SampleShop.after(new Size(160, 45), ": i m g Enter"), polled)))
        .containsPattern("bank-web:1 +pushed .* 0123456789ab")
        .doesNotContain("e3b0c44298fc");
  }

  @Test
  void a_history_that_is_not_read_is_not_called_empty() {
    var loading = pressed(SampleShop.after(SMALL, ": c h a n g e s"), "Enter").model();
    var failure =
        new DashEvent.Polled(Fetched.failed(new Fetched.Request.Changes(""), "no leader"));
    var ofService =
        new DashEvent.Polled(
            Fetched.of(new Fetched.Request.Changes("s-web"), SampleShop.history()));

    assertThat(screen(SampleSwarm.after(loading, ofService)))
        .contains("loading ...")
        .doesNotContain("nothing is recorded", "ann@");
    assertThat(screen(SampleSwarm.after(loading, failure)))
        .contains("cannot be read now: no leader")
        .doesNotContain("nothing is recorded");
    assertThat(screen(SampleSwarm.after(SampleShop.after(SMALL, ": c h a n g e s Enter"), failure)))
        .contains("cannot be read now: no leader", "ann@");
  }

  @Test
  void the_data_of_a_config_is_on_no_screen() {
    for (var key : List.of("Enter", "Y")) {
      assertThat(screen(SampleShop.after(SMALL, ": c f g Enter " + key)))
          .contains("site_conf")
          .doesNotContain("c2VjcmV0");
    }
  }

  @Test
  void a_job_is_run_and_only_an_unused_secret_is_removed() {
    assertThat(pressed(SampleShop.after(SMALL, ": j o b s Enter a n"), "y").calls())
        .containsExactly(new DashCall.Run(1, "job run --detach backup"));
    assertThat(SampleShop.after(SMALL, ": s e c Enter a r").echo().text())
        .isEqualTo("not possible: in use by web");
    assertThat(pressed(SampleShop.after(SMALL, ": s e c Enter j a r o l d"), "Enter").calls())
        .containsExactly(new DashCall.Run(1, "secret rm old"));
  }

  @ParameterizedTest
  @CsvSource({
    "backup, pgdata, the backups of pgdata",
    "backup, _swarm, the backups of the swarm",
    "page, web, an error page of web"
  })
  void a_file_is_in_use_for_every_reason_that_the_managers_report(
      String kind, String name, String shown) {
    var users = List.of(new Fetched.FileUser("old", kind, name));
    var polled = new DashEvent.Polled(Fetched.of(new Fetched.Request.FileUsers(), users));
    var list = SampleSwarm.after(SampleShop.after(SMALL, ": s e c Enter j"), polled);

    assertThat(screen(list)).contains(shown).doesNotContain("unused");
    assertThat(screen(pressed(list, "d").model())).contains(shown);
    assertThat(pressed(pressed(list, "a").model(), "r").model().echo().text())
        .isEqualTo("not possible: in use by " + shown);
  }

  @Test
  void no_file_is_called_unused_without_the_managers_report() {
    var failed = new DashEvent.Polled(Fetched.failed(new Fetched.Request.FileUsers(), "too old"));
    var list = SampleSwarm.after(SampleShop.after(SMALL, ": s e c Enter j"), failed);

    assertThat(screen(list)).contains("no service").doesNotContain("unused");
    assertThat(screen(pressed(pressed(list, "a").model(), "r").model()))
        .contains("the swarm refuses");
  }

  @Test
  void the_header_is_not_green_before_the_services_are_known() {
    var full = SampleSwarm.dashboard(SMALL);
    var live = new DaemonConnection.Live("m1", Duration.ZERO, "");
    var model =
        SampleSwarm.withNews(
            DashModel.start(SMALL, full.keys(), full.settings(), SampleSwarm.NOW),
            new SwarmNews.Observed(SampleSwarm.status(), List.of(), List.of(), List.of(), live));

    assertThat(screen(model)).contains("quorum ok").doesNotContain("HEALTHY");
  }

  @Test
  void a_long_command_does_not_hide_its_failure() {
    var line = "service update --detach --image registry.example.com/shop/web:2 web";
    var typed = String.join(" ", line.chars().mapToObj(c -> Key.of(c).name()).toList());
    var model = SampleShop.after(SMALL, ": " + typed + " Enter");

    assertThat(
            screen(SampleSwarm.after(model, new DashEvent.Ran(1, 1, "", "error: No such image"))))
        .contains("$ skep service update", "exit 1: error: No such image");
  }

  @Test
  void a_drain_names_the_services_that_will_be_down() {
    assertThat(screen(SampleShop.after(SMALL, "2 j j a d")))
        .contains("down until moved: db", "fewer tasks until moved: api, web");
  }

  @Test
  void the_header_names_the_context() {
    var model = SampleSwarm.dashboard(SMALL);

    assertThat(
            screen(
                model.withSettings(
                    model.settings().withContext("staging").withDemo(DemoMode.NONE))))
        .startsWith("┌─ staging ─");
  }

  @Test
  void another_manager_has_the_screen_drawn_again() {
    var model = SampleSwarm.dashboard(SMALL);
    for (var via : List.of("m2", "m3")) {
      var live = new DaemonConnection.Live(via, Duration.ZERO, "");
      var news =
          new SwarmNews.Observed(SampleSwarm.status(), List.of(), List.of(), List.of(), live);
      var step =
          DashUpdate.update(
              model, new DashEvent.SwarmChanged(model.swarm().after(List.of(news), model.now())));

      assertThat(step.calls().contains(new DashCall.Redraw())).isEqualTo(via.equals("m3"));
    }
  }

  @Test
  void only_the_demo_kills_nodes() {
    var nodes = SampleShop.after(SMALL, "2 j j");
    var demo =
        nodes.withSettings(
            nodes
                .settings()
                .withContext("demo")
                .withDemo(new DemoMode(DemoMode.Kind.FIRST_SCREEN, OptionalInt.empty())));

    assertThat(pressed(nodes, "K").calls()).isEmpty();
    assertThat(pressed(demo, "K").calls()).containsExactly(new DashCall.KillNode("m3"));
    assertThat(pressed(pressed(demo, "3").model(), "K").calls())
        .containsExactly(new DashCall.KillNode("n7"));
    assertThat(pressed(demo, "R").calls()).containsExactly(new DashCall.ReviveNodes());
    assertThat(pressed(demo.withSettings(demo.settings().withIsReadOnly(true)), "K").calls())
        .isEmpty();
    Golden.check("demo-80x24", pressed(demo, "q").model());
  }

  private static DashStep pressed(DashModel model, String key) {
    return DashUpdate.update(model, new DashEvent.Pressed(new Key(key)));
  }

  static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .collect(Collectors.joining("\n"));
  }
}
