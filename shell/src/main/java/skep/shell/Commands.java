package skep.shell;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import skep.shell.backup.ProjectBackupCommand;
import skep.shell.bootstrap.BootstrapCommands;
import skep.shell.command.Command;
import skep.shell.command.CommandTable;
import skep.shell.command.NounGrammar;
import skep.shell.command.ProjectScope;
import skep.shell.compose.ComposeCommands;
import skep.shell.context.ContextCommands;
import skep.shell.image.ImageCommands;
import skep.shell.image.RegistryCommands;
import skep.shell.ingress.CertificateCommands;
import skep.shell.ingress.IngressCommands;
import skep.shell.ingress.MiddlewareCommands;
import skep.shell.ingress.RouteCommands;
import skep.shell.network.NetworkCommands;
import skep.shell.node.NodeCommands;
import skep.shell.node.NodeTools;
import skep.shell.project.DownCommand;
import skep.shell.project.EnvCommands;
import skep.shell.project.MaintenanceCommands;
import skep.shell.project.ReleaseCommands;
import skep.shell.project.StatusCommand;
import skep.shell.project.UpCommand;
import skep.shell.rehearse.RehearseCommand;
import skep.shell.service.JobCommands;
import skep.shell.service.PortForward;
import skep.shell.service.ServiceCommands;
import skep.shell.service.ServiceRun;
import skep.shell.service.TaskCopy;
import skep.shell.stack.FileCommands;
import skep.shell.stack.StackCommands;
import skep.shell.swarm.SwarmCommands;
import skep.shell.system.ChangesCommand;
import skep.shell.system.EventsCommand;
import skep.shell.system.StatsCommand;
import skep.shell.system.SystemCommands;
import skep.shell.user.UserCommands;
import skep.shell.volume.VolumeBackupCommands;
import skep.shell.volume.VolumeCommands;

/// The whole command line of the program.
public final class Commands {
  private Commands() {}

  /// All commands.
  public static CommandTable table() {
    var commands = new ArrayList<Command>();
    nouns().keySet().forEach(noun -> commands.addAll(under(noun)));
    commands.addAll(singleWords());
    return new CommandTable(nouns(), commands, grammars());
  }

  /// The commands that have no noun, such as `up`.
  private static List<Command> singleWords() {
    var others = new ArrayList<>(ServiceCommands.shortcuts());
    others.add(ChangesCommand.command());
    others.add(ContextCommands.dial());
    others.add(DashCommand.command("dash", DashCommand.SUMMARY));
    others.add(DashCommand.command("top", "Show the dashboard; another name for dash"));
    others.add(EventsCommand.command());
    others.add(PortForward.command());
    others.add(ProjectBackupCommand.command());
    others.add(RehearseCommand.command());
    others.addAll(ReleaseCommands.all());
    others.add(ServiceRun.command());
    others.add(StatsCommand.command());
    others.add(StatusCommand.command());
    others.add(TaskCopy.command());
    others.add(UpCommand.command());
    others.add(DownCommand.command());
    others.replaceAll(ProjectScope::offered);
    return both(others, SystemCommands.all(Commands::table));
  }

  private static List<Command> both(List<Command> some, List<Command> others) {
    var all = new ArrayList<>(some);
    all.addAll(others);
    all.sort(Commands::byPath);
    return all;
  }

  /// Written out: comparators made of others are linked again at each start.
  private static int byPath(Command a, Command b) {
    return String.join(" ", a.path()).compareTo(String.join(" ", b.path()));
  }

  /// As much of the table as this command line can need: one command should not wait for all to be
  /// made.
  static CommandTable table(List<String> words) {
    var first = words.isEmpty() ? "" : words.getFirst();
    if (!nouns().containsKey(first)) {
      var part = new CommandTable(nouns(), singleWords());
      return part.find(List.of(first)).isPresent() ? part : table();
    }
    var grammars = first.equals(ComposeCommands.NOUN) ? grammars() : Map.<String, NounGrammar>of();
    var part = new CommandTable(nouns(), under(first), grammars);
    var line = part.verbFirst(words);
    // The hint for an unknown verb may name any command.
    return line.size() < 2 || part.find(line.subList(0, 2)).isPresent() ? part : table();
  }

  private static Map<String, NounGrammar> grammars() {
    return Map.of(ComposeCommands.NOUN, ComposeCommands.grammar());
  }

  private static Map<String, String> nouns() {
    var nouns = new LinkedHashMap<String, String>();
    nouns.put("bootstrap", "Make a swarm of hosts over SSH");
    nouns.put("certificate", "Manage certificates of HTTPS hosts");
    nouns.put(ComposeCommands.NOUN, "Run Docker Compose's commands on the swarm");
    nouns.put("config", "Manage configs: files for services");
    nouns.put("context", "Manage contexts: swarms by name");
    nouns.put("env", "Manage the variables of a Compose project");
    nouns.put("image", "Manage images that nodes get without a registry");
    nouns.put("ingress", "Show the ports that every node answers");
    nouns.put("job", "Manage jobs: services that run once or on a schedule");
    nouns.put("maintenance", "Show visitors a maintenance page");
    nouns.put("middleware", "Manage middlewares from Traefik's files");
    nouns.put("network", "Manage networks of services");
    nouns.put("node", "Manage Swarm nodes");
    nouns.put("registry", "Manage the logins with which nodes pull images");
    nouns.put("route", "Show the host names that every node answers over HTTP");
    nouns.put("secret", "Manage secrets: files for services, never shown again");
    nouns.put("service", "Manage Swarm services");
    nouns.put("stack", "Manage stacks: services from Compose files");
    nouns.put("swarm", "Manage Swarm");
    nouns.put("user", "Manage users: people and CI jobs with limited rights");
    nouns.put("volume", "Manage volumes: the data of services, on all nodes");
    return nouns;
  }

  private static List<Command> under(String noun) {
    return switch (noun) {
      case "bootstrap" -> BootstrapCommands.all();
      case "certificate" -> CertificateCommands.all();
      case ComposeCommands.NOUN -> ComposeCommands.all();
      case "config", "secret" -> new FileCommands(noun).all();
      case "context" -> ContextCommands.all();
      case "env" -> EnvCommands.all();
      case "image" -> ImageCommands.all();
      case "ingress" -> IngressCommands.all();
      case "job" -> JobCommands.all().stream().map(ProjectScope::offered).toList();
      case "maintenance" -> MaintenanceCommands.all();
      case "middleware" -> MiddlewareCommands.all();
      case "registry" -> RegistryCommands.all();
      case "route" -> RouteCommands.all();
      case "network" -> NetworkCommands.all();
      case "node" -> both(NodeCommands.all(), NodeTools.all());
      case "service" -> ServiceCommands.all();
      case "stack" -> StackCommands.all();
      case "swarm" -> SwarmCommands.all();
      case "user" -> UserCommands.all();
      case "volume" -> both(VolumeCommands.all(), VolumeBackupCommands.all());
      default -> throw new IllegalArgumentException(noun);
    };
  }
}
