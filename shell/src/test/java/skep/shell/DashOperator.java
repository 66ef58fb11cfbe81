package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.cluster.sim.VirtualSwarm;
import skep.common.StacksApi;
import skep.health.problems.SwarmView;
import skep.protocol.RevisionInfo;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.tui.lists.Fetched;
import skep.tui.lists.RecordedData;
import skep.tui.live.Dashboard.CommandRunner.Dialog;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.TimeKeys;
import skep.tui.model.Transcript.Question;

/// A person at the dashboard of a virtual swarm. The commands that the keys start really run, and
/// ask their questions in the dashboard.
final class DashOperator {
  final DashDriver dash = new DashDriver(Instant.now());
  private final VirtualSwarm swarm;
  private final Supplier<SwarmView> view;
  private final Map<String, String> environment;

  DashOperator(VirtualSwarm swarm, Supplier<SwarmView> view, Map<String, String> environment) {
    this.swarm = swarm;

    this.view = view;
    this.environment = environment;
  }

  /// Shows the swarm as it is now.
  DashDriver refresh() {
    dash.handle(new DashEvent.Ticked(Instant.now())).handle(new DashEvent.SwarmChanged(view.get()));
    dash.polled().flatMap(this::response).map(DashEvent.Polled::new).ifPresent(dash::handle);
    var query = TimeKeys.query(dash.model());
    var releases = new TreeMap<String, List<RevisionInfo>>();
    query.stacks().keySet().forEach(stack -> releases.put(stack, revisions(stack)));
    var data =
        new RecordedData(query, List.of(), Optional.empty(), List.of(), List.of(), releases, "");
    return dash.handle(new DashEvent.RecordRead(data));
  }

  /// A stack that was just removed, or that the user may not read, has none.
  private List<RevisionInfo> revisions(String stack) {
    try {
      return StacksApi.revisions(stack).from(swarm.client(1));
    } catch (ApiException | UnreachableException _) {
      return List.of();
    }
  }

  private Optional<Fetched> response(Fetched.Request request) {
    if (request instanceof Fetched.Request.Revisions wanted) {
      return Optional.of(Fetched.of(wanted, revisions(wanted.stack())));
    }
    if (request instanceof Fetched.Request.Receivers wanted) {
      return Optional.of(
          Fetched.of(wanted, commands().receivers(wanted.project(), wanted.variable())));
    }
    if (request instanceof Fetched.Request.Printout wanted) {
      var outcome = commands().ask(wanted.words());
      return Optional.of(Fetched.of(wanted, (outcome.err() + outcome.out()).lines().toList()));
    }
    return Optional.empty();
  }

  private DashboardCommands commands() {
    var plain = Run.context(environment);
    var program = LocalProgram.over(swarm.client(1), plain.console());
    return new DashboardCommands(
        new CurrentContext(program, InterruptiblePacer::new), plain.console());
  }

  void awaitScreen(String text) {
    swarm.await(() -> text + " in\n" + dash.screen(), () -> refresh().screen().contains(text));
  }

  /// Presses the keys, and runs the command that they start.
  ///
  /// @return the screens with its questions
  String press(String keys, String... answers) {
    var lines = dash.type(keys).takeCommands();
    assertThat(lines).as(dash.screen()).hasSize(1);
    int id = dash.model().runs().lastId();
    var left = new ArrayDeque<>(List.of(answers));
    var screens = new StringBuilder();
    var dialog =
        new Dialog() {
          @Override
          public void printed(List<String> printed) {
            dash.handle(new DashEvent.Printed(id, printed));
          }

          @Override
          public Optional<String> ask(String prompt, boolean isSecret) {
            screens.append(
                dash.handle(new DashEvent.Asked(id, new Question(prompt, isSecret))).screen());
            assertThat(left).as(dash.screen()).isNotEmpty();
            dash.type(left.remove() + "\n");
            return Optional.of(((DashCall.Answer) dash.calls.getLast()).text());
          }
        };
    var outcome = commands().bind().run(lines.getFirst(), dialog);
    dash.handle(new DashEvent.Ran(id, outcome.exit(), outcome.out(), outcome.err()));
    assertThat(left).as(outcome.err()).isEmpty();
    return screens.toString();
  }
}
