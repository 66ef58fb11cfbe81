package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.client.RouteInfo;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView.SwarmNews;
import skep.health.problems.ViewPart;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ModelJson;
import skep.tui.SampleSwarm;
import skep.tui.SwarmOfSize;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.keys.Key;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;
import skep.tui.lists.TroubleTable.Trouble;
import skep.tui.screens.DashView;

/// What is wrong comes first.
final class TroublesTest {
  private static final Size SMALL = new Size(80, 24);

  @Test
  void each_thing_that_is_wrong_has_its_cause_and_the_broken_come_first() {
    assertThat(troubles(SampleSwarm.failing(SMALL)))
        .extracting(row -> "%s %s: %s".formatted(row.name(), row.count(), row.cause()).strip())
        .containsExactly(
            "mail 0/1: No such image: shop/mail:9, 14 times",
            "pay 0/2: exited 14 times (code 1)",
            "8080/tcp : another program has the port on m2",
            "batch 0/2: no node fits node.labels.disk==ssd",
            "m2 : network vault: its kernel has no WireGuard: modprobe wireguard");
  }

  @Test
  void none_of_them_is_cut_off_on_a_small_terminal() {
    var model = SampleSwarm.failing(SMALL);

    var rows = rows(model);

    assertThat(troubles(model))
        .allSatisfy(row -> assertThat(rows).anyMatch(line -> line.contains(row.name())));
    assertThat(rows).anyMatch(row -> row.contains("exited 14 times (code 1)  \"no such table"));
  }

  @Test
  void a_lost_task_does_not_show_the_age_of_its_last_report() {
    var dead = SampleSwarm.changed(SampleSwarm.dashboard(new Size(160, 45)), SampleSwarm.down(5));

    assertThat(rows(pressed(dead, ":", "t", "a", "s", "k", "s", "Enter")))
        .filteredOn(row -> row.contains("LOST"))
        .isNotEmpty()
        .noneMatch(row -> row.matches(".*LOST +\\d+[smhd] .*"));
  }

  @Test
  void a_healthy_swarm_has_no_such_list() {
    var model = SwarmOfSize.of200(SMALL);

    assertThat(model.here().pane()).isEqualTo(Pane.APPS);
    assertThat(rows(model)).noneMatch(row -> row.contains("Problems"));
    assertThat(pressed(model, "Shift-Tab").here().pane()).isEqualTo(Pane.TIMELINE);
    assertThat(pressed(model, "!").echo().text()).isEqualTo("nothing is wrong");
  }

  @Test
  void one_key_leaves_only_what_is_wrong() {
    var model = SampleSwarm.failing(SMALL);

    assertThat(rows(pressed(model, "!"))).noneMatch(row -> row.contains("postgres"));
    assertThat(rows(pressed(model, "!", "!"))).anyMatch(row -> row.contains("postgres"));
    var services = rows(pressed(model, "3", "!"));
    assertThat(services).anyMatch(row -> row.contains("pay"));
    assertThat(services).noneMatch(row -> row.contains("postgres"));
  }

  @Test
  void a_service_that_fails_since_its_update_is_rolled_back_after_a_yes() {
    var asked = pressed(SampleSwarm.failing(SMALL), "3", "/", "p", "a", "y", "Enter", "b");

    assertThat(asked.popup())
        .isInstanceOfSatisfying(
            Popup.Confirm.class,
            confirm ->
                assertThat(confirm.proposal().effects())
                    .first()
                    .isEqualTo("pay: image shop/pay:9 -> shop/pay:8"));
    assertThat(DashUpdate.update(asked, new DashEvent.Pressed(new Key("y"))).calls())
        .containsExactly(new DashCall.Run(1, "service rollback --detach pay"));
  }

  @Test
  void a_service_page_offers_the_repair_of_its_own_problem() {
    var page = pressed(SampleSwarm.failing(SMALL), "3", "/", "m", "a", "i", "l", "Enter", "Enter");

    assertThat(rows(page)).anyMatch(row -> row.contains("i repair"));
    assertThat(pressed(page, "i").popup())
        .isInstanceOfSatisfying(
            Popup.Repair.class, it -> assertThat(it.about()).isEqualTo(Ref.service("s-mail")));
  }

  @Test
  void a_dead_host_keeps_its_key_while_the_cursor_is_on_a_service_with_advice() {
    var dead = SampleSwarm.changed(SampleSwarm.dashboard(SMALL), SampleSwarm.down(5));
    var model = pressed(dead, "Tab", "/", "w", "e", "b", "Enter", "G");
    assertThat(chosen(model)).isEqualTo(Ref.service("s-web"));

    assertThat(rows(model)).anyMatch(row -> row.matches(".* n5 .* i repair.*"));
    assertThat(pressed(model, "i").popup())
        .isInstanceOfSatisfying(
            Popup.Repair.class, it -> assertThat(it.about()).isEqualTo(Ref.node("n5")));
  }

  @Test
  void the_repair_of_an_unreachable_manager_goes_on_when_its_node_is_down() {
    var model = SampleSwarm.withoutQuorum(SMALL);
    var manager =
        TroubleTable.of(model.dashRows()).items().stream()
            .filter(row -> row.name().equals("m3") && row.about().kind() == Ref.Kind.MANAGER)
            .findFirst()
            .orElseThrow();
    var repairing = model.withPopup(new Popup.Repair(manager.about(), List.of()));

    assertThat(SampleSwarm.changed(repairing, SampleSwarm.down(3)).popup())
        .isInstanceOfSatisfying(
            Popup.Repair.class, it -> assertThat(it.about()).isEqualTo(Ref.node("m3")));
  }

  @Test
  void a_list_that_the_daemon_refuses_is_a_problem() {
    var refusal = new SwarmNews.Refused(new TreeMap<>(Map.of(ViewPart.VOLUMES, "too busy")));
    var model = SampleSwarm.withNews(SampleSwarm.dashboard(SMALL), refusal);

    assertThat(rows(model))
        .anyMatch(row -> row.matches(".*volumes +could not be read: too busy.*"));
  }

  @Test
  void a_service_without_an_earlier_version_is_not_rolled_back() {
    assertThat(pressed(SampleSwarm.failing(SMALL), "3", "j", "j", "b").echo().text())
        .isEqualTo("not possible: no earlier version");
  }

  @Test
  void the_cursor_follows_a_service_that_is_well_again() {
    var model = pressed(SampleSwarm.failing(SMALL), "k", "k", "k");
    assertThat(chosen(model)).isEqualTo(Ref.service("s-mail"));

    var healed = SampleSwarm.changed(model, SampleSwarm.recovered("mail"));

    assertThat(chosen(healed)).isEqualTo(Ref.service("s-mail"));
    assertThat(healed.here().pane()).isEqualTo(Pane.APPS);
  }

  private static Ref chosen(DashModel model) {
    return Panes.chosen(model.dashRows(), model.here()).orElseThrow();
  }

  @Test
  void a_route_and_a_certificate_have_their_lines() {
    var route =
        ModelJson.read(
            RouteInfo.class,
            """
            {"Route":"shop.example.com/pay","ServiceID":"s-web","Service":"web","TargetPort":80,\
            "Tls":"auto","State":"closed","Notes":["basic authentication is not supported"]}\
            """);
    var ordered =
        Certificate.of("c1", SampleSwarm.NOW, "shop.example.com", CertificateSource.ACME)
            .withProblem("the name leads to 192.0.2.99, not to the swarm");
    var model =
        SampleSwarm.withNews(
            SwarmOfSize.of3(SMALL),
            SampleSwarm.observed(List.of(route)),
            new SwarmNews.Changed(new ObjectChange(300, SampleSwarm.NOW, false, ordered, "")));

    assertThat(troubles(model))
        .extracting(row -> row.name() + ": " + row.cause())
        .containsExactly(
            "shop.example.com/pay: basic authentication is not supported",
            "shop.example.com: certificate: the name leads to 192.0.2.99, not to the swarm");
  }

  @Test
  void last_words_are_read_once_for_each_failed_task() {
    var model = SampleSwarm.dashboard(SMALL);
    var failing = SampleSwarm.failing(SMALL).swarm();

    var first = DashUpdate.update(model, new DashEvent.SwarmChanged(failing));
    var again = DashUpdate.update(first.model(), new DashEvent.SwarmChanged(failing));

    assertThat(first.calls())
        .containsExactly(
            new DashCall.ReadLastWords("t-mail-1"), new DashCall.ReadLastWords("t-pay-1"));
    assertThat(again.calls()).isEmpty();
  }

  @Test
  void why_is_what_the_command_says() {
    var model = pressed(SampleSwarm.failing(SMALL), "3", "j", "j", "j", "j");
    var asked = DashUpdate.update(model, new DashEvent.Pressed(new Key("w")));
    var about = Ref.service("s-pay");

    assertThat(asked.calls())
        .containsExactly(new DashCall.Explain(about, List.of("service", "why", "pay")));
    var notified =
        SampleSwarm.after(asked.model(), new DashEvent.Explained(about, List.of("pay: 0 of 2")));
    assertThat(Texts.lines(notified)).containsExactly("pay: 0 of 2");
    var left =
        SampleSwarm.after(
            pressed(asked.model(), "Esc"), new DashEvent.Explained(about, List.of("late")));
    assertThat(left.here().view()).isEqualTo(View.SERVICES);
  }

  private static List<Trouble> troubles(DashModel model) {
    return TroubleTable.of(model.dashRows()).items();
  }

  private static List<String> rows(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .toList();
  }
}
