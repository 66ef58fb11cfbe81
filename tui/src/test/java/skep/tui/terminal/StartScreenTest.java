package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashModel;
import skep.tui.model.LocalSetup;
import skep.tui.model.Popup;
import skep.tui.screens.DashView;

/// A first start, the wait for a connection and an outage are different screens.
final class StartScreenTest {
  private static final Size SIZE = new Size(80, 24);

  static DashModel welcome(Size size) {
    return lost(opening(size, "", new LocalSetup(false, false, List.of(), "skep")), false);
  }

  @ParameterizedTest
  @CsvSource({"60, 15", "80, 24", "120, 36"})
  void each_has_its_screen(int width, int height) {
    var size = new Size(width, height);
    var suffix = "-%dx%d".formatted(width, height);
    var opening = opening(size, "prod", LocalSetup.OF_SWARM);

    assertThat(screen(welcome(size)))
        .contains("make a swarm", "skep demo", "context create", "context use NAME")
        .doesNotContain("OFFLINE", "refused");
    assertThat(screen(opening)).contains("connecting to prod").doesNotContain("OFFLINE");
    assertThat(screen(lost(opening, false)))
        .contains("Cannot reach prod", "refused", "Next: check its hosts");
    Golden.check("welcome" + suffix, welcome(size));
    Golden.check("outage" + suffix, lost(opening, false));
  }

  @ParameterizedTest
  @CsvSource({
    "'', false, false, false, true",
    "'', false, true, true, true",
    "'', false, true, false, false",
    "'', true, true, false, false",
    "'', true, true, true, false",
    "prod, true, true, false, false",
    "prod, false, true, true, false"
  })
  void only_the_welcome_offers_to_make_a_swarm(
      String context,
      boolean expectsSwarm,
      boolean expectsDaemon,
      boolean isAnswered,
      boolean isOffered) {
    var model =
        lost(
            opening(SIZE, context, new LocalSetup(expectsSwarm, expectsDaemon, List.of(), "skep")),
            isAnswered);

    assertThat(screen(model).contains("make a swarm")).isEqualTo(isOffered);
    assertThat(pressed(model, "a").popup() instanceof Popup.Menu).isEqualTo(isOffered);
  }

  @Test
  void the_welcome_names_the_contexts_that_are_not_selected() {
    var setup = new LocalSetup(false, false, List.of("prod", "staging"), "skep");
    assertThat(screen(welcome(SIZE).withSetup(setup)))
        .contains("No swarm is selected", "Connect to prod or staging");
  }

  private static DashModel opening(Size size, String context, LocalSetup setup) {
    var full = SampleSwarm.dashboard(size);
    var settings = full.settings().withContext(context).withHint("check its hosts");
    return DashModel.start(size, full.keys(), settings, SampleSwarm.NOW).withSetup(setup);
  }

  private static DashModel lost(DashModel model, boolean isAnswered) {
    var lost =
        new DaemonConnection.Lost(
            "connection refused",
            isAnswered ? LossKind.REFUSED : LossKind.UNREACHABLE,
            1,
            model.now(),
            model.now().plusSeconds(2));
    return SampleSwarm.withNews(model, new SwarmNews.Disconnected(lost));
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
