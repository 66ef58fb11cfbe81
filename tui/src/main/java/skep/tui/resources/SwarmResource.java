package skep.tui.resources;

import static skep.tui.resources.ProposedAction.plain;

import java.util.List;
import java.util.stream.Stream;
import skep.text.ShellWords;
import skep.tui.lists.Ref;

/// The actions on the swarm itself. They add rows to a list, so each view chooses its own, and
/// offers them whatever its cursor is on.
public final class SwarmResource {
  private SwarmResource() {}

  public static MenuAction bootstrap() {
    return MenuAction.of('b', "make a swarm of your hosts ...", SwarmResource::makeSwarm)
        .refusedOnlyBy(it -> it.isReadOnly() ? "read-only" : refusalInDemo(it))
        .asking(hostsField());
  }

  public static List<MenuAction> addHosts() {
    return List.of(addAs('h', "worker"), addAs('g', "manager"));
  }

  public static MenuAction deploy() {
    return MenuAction.of('e', "deploy this directory's project", SwarmResource::deployHere)
        .when(it -> it.projects().inDirectory().isPresent())
        .refusedOnlyBy(SwarmResource::refusalOfDeploy);
  }

  public static List<MenuAction> publish() {
    return List.of(
        MenuAction.of('l', "publish a port of a service ...", SwarmResource::publishFor)
            .asking(serviceField("service and ports, such as web 8080:80")),
        MenuAction.of('h', "publish a host name for a service ...", SwarmResource::publishFor)
            .asking(serviceField("service and name, such as web example.com:80/https")));
  }

  /// Refuses the commands that reach hosts, because they would act on the user's real swarm.
  static String refusalInDemo(Selection chosen) {
    return chosen.isDemo() ? "not in the demo" : "";
  }

  /// Proposes a command that reaches hosts over SSH.
  static ProposedAction planned(String title, String effect, String command) {
    var plan = "the command checks the hosts, shows its plan and asks again";
    return plain(title, List.of(effect, plan), List.of(command)).watched();
  }

  private static MenuAction addAs(char letter, String role) {
    return MenuAction.of(letter, "add hosts as " + role + "s ...", it -> add(role, it.typed()))
        .refusedBy(SwarmResource::refusalInDemo)
        .asking(hostsField());
  }

  private static MenuField hostsField() {
    return MenuField.of(
            "hosts, as USER@HOST ...",
            "[^\\s-]\\S*( +[^\\s-]\\S*)*",
            "type USER@HOST for each host")
        .completedAfter("bootstrap add ");
  }

  private static MenuField serviceField(String question) {
    return MenuField.of(question, "\\w\\S* +\\S+", "type a service, a space, and what to publish")
        .completedAfter("service update ");
  }

  private static ProposedAction publishFor(Selection chosen) {
    var words = chosen.typed().split(" +", 2);
    return new ServicePorts(chosen.sight(), words[0]).publish(words[1]);
  }

  private static String refusalOfDeploy(Selection chosen) {
    var project = chosen.projects().inDirectory().map(Ref::stack);
    return project.map(it -> chosen.with(List.of(it)).refusal()).orElse("no Compose file here");
  }

  private static ProposedAction deployHere(Selection chosen) {
    return plain(
            "deploy " + chosen.projects().inDirectory().orElse(""),
            List.of("builds its images, and creates or updates the services of its Compose files"),
            List.of("up"))
        .watched();
  }

  private static ProposedAction makeSwarm(Selection chosen) {
    return planned(
        "make a swarm of " + chosen.typed(),
        "installs skep on these hosts, and joins them",
        "bootstrap apply " + words(chosen.typed()));
  }

  /// @param role `worker` or `manager`
  private static ProposedAction add(String role, String hosts) {
    return planned(
        "add " + hosts,
        "installs skep on these hosts, and joins them as " + role + "s",
        "bootstrap add --role %s %s".formatted(role, words(hosts)));
  }

  private static String words(String typed) {
    return String.join(" ", Stream.of(typed.split(" +")).map(ShellWords::quoted).toList());
  }
}
