package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;
import static skep.tui.resources.ServicePorts.publishName;
import static skep.tui.resources.ServicePorts.publishPort;

import java.util.List;
import java.util.regex.Pattern;
import skep.base.text.ShellWords;
import skep.spec.PortSpec;
import skep.tui.lists.Ref;

/// The actions on the swarm itself. They add rows to a list, so each view chooses its own, and
/// offers them whatever its cursor is on.
public final class SwarmResource {
  /// This is the grammar of `skep bootstrap`, whose parser is in a module that this one cannot use.
  private static final Pattern HOST =
      Pattern.compile(
          "(?:ssh://)?(?!-)(?:\\S+@)?(?!-)(?:\\[[\\w:.%-]+]|[^@:\\[\\]]+)(?::(\\d+))?/?");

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
        MenuAction.of('l', "publish a port of a service ...", it -> publishPort(named(it)))
            .asking(serviceField("service and ports, such as web 8080:80")),
        MenuAction.of('h', "publish a host name for a service ...", it -> publishName(named(it)))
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
    return MenuField.of("hosts, as USER@HOST ...").completedAfter("bootstrap add ");
  }

  private static MenuField serviceField(String question) {
    return MenuField.of(question).completedAfter("service update ");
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
        "bootstrap apply " + hosts(chosen.typed()));
  }

  /// @param role `worker` or `manager`
  private static ProposedAction add(String role, String hosts) {
    return planned(
        "add " + hosts,
        "installs skep on these hosts, and joins them as " + role + "s",
        "bootstrap add --role %s %s".formatted(role, hosts(hosts)));
  }

  /// Selects the service that the first typed word names: in full, without its project, or by id.
  private static Selection named(Selection chosen) {
    var words = chosen.typed().split(" +", 2);
    require(words.length == 2, "type a service, a space, and what to publish");
    var all = chosen.dashRows().swarm().objects().services().values();
    var exact = all.stream().filter(it -> it.name().equals(words[0])).toList();
    var inProject = chosen.projects().inDirectory().orElse("") + "_" + words[0];
    var others =
        all.stream().filter(it -> it.name().equals(inProject) || it.id().startsWith(words[0]));
    var found = exact.isEmpty() ? others.toList() : exact;
    require(found.size() == 1, "no service is named " + words[0] + "; Tab completes the names");
    return chosen.with(List.of(Ref.service(found.getFirst().id()))).with(words[1]);
  }

  /// Checks the typed hosts, and quotes them for a command.
  static String hosts(String typed) {
    var words = List.of(typed.split(" +"));
    for (var word : words) {
      var host = HOST.matcher(word);
      require(host.matches(), "'%s' is not a host; type USER@HOST[:PORT]".formatted(word));
      var _ = PortSpec.number(host.group(1) == null ? "22" : host.group(1), 0);
    }
    return String.join(" ", words.stream().map(ShellWords::quoted).toList());
  }
}
