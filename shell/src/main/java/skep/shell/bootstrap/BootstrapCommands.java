package skep.shell.bootstrap;

import static skep.shell.command.Command.Option.flag;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostFacts.DockerFacts;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.InventoryReader;
import skep.bootstrap.inventory.InventoryText;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.context.ContextCommands;
import skep.shell.swarm.EncryptFlag;
import skep.shell.volume.Evacuation;
import skep.shell.waits.ClusterWaits;
import skep.text.Failures;
import skep.text.JsonText;

/// `skep bootstrap ...`: from hosts with nothing but ssh to a swarm.
public final class BootstrapCommands {
  private static final Positionals HOSTS = Positionals.any("[USER@HOST[:PORT]...]");

  private BootstrapCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("bootstrap add", "Add hosts to a swarm that was made by bootstrap")
            .takes(Positionals.some("USER@HOST[:PORT] [USER@HOST[:PORT]...]"))
            .flags(
                without(
                    HostsOptions.FILE,
                    HostsOptions.FORMAT,
                    Option.value(
                        "--role", "string", "What they become: worker or manager (default worker)"),
                    Option.many("--label", "Label of the nodes, key=value"),
                    HostsOptions.VERBOSE,
                    flag("--dry-run", "", "Print the plan and stop")))
            .examples(
                "skep bootstrap add root@n4", "skep bootstrap add --label disk=ssd root@n4 root@n5")
            .runs(MemberCommands::add),
        Command.of("bootstrap adopt", "Make a swarm of hosts and leave their containers alone")
            .takes(HOSTS)
            .flags(
                withPool(
                    HostsOptions.FORMAT,
                    HostsOptions.VERBOSE,
                    flag("--dry-run", "", "Print the plan and stop")))
            .examples("skep bootstrap adopt root@m1 root@m2 root@m3")
            .runs(AdoptCommand::run),
        Command.of("bootstrap apply", "Make a swarm of hosts, or bring one up to date")
            .takes(HOSTS)
            .flags(
                withPool(
                    HostsOptions.FORMAT,
                    HostsOptions.VERBOSE,
                    flag("--dry-run", "", "Print the plan and stop"),
                    Option.value(
                        "--keep",
                        "host",
                        "If recoveries have split the swarm, keep the side of this manager")))
            .examples(
                "skep bootstrap apply root@m1 root@m2 root@m3",
                "skep bootstrap apply -i key.pem ubuntu@m1",
                "skep bootstrap apply -f hosts.yaml --yes")
            .runs(ApplyCommand::run),
        Command.of("bootstrap check", "Check hosts and list all problems, each with its fix")
            .takes(HOSTS)
            .flags(withPool(HostsOptions.FORMAT))
            .examples(
                "skep bootstrap check root@m1 root@m2 root@m3",
                "skep bootstrap check -f hosts.yaml")
            .runs(BootstrapCommands::runCheck),
        Command.of("bootstrap init", "Print an inventory file for some hosts")
            .takes(Positionals.some("USER@HOST[:PORT] [USER@HOST[:PORT]...]"))
            .flags(
                HostsOptions.SWARM,
                ContextCommands.IDENTITY,
                HostsOptions.INSTALL,
                HostsOptions.POOL,
                HostsOptions.POOL_MASK)
            .examples("skep bootstrap init root@m1 root@m2 root@m3 >hosts.yaml")
            .runs((context, arguments) -> {
              context
                  .console()
                  .out()
                  .print(InventoryText.of(HostsOptions.inventory(context, arguments)));
              return Exit.OK;
            }),
        Command.of("bootstrap plan", "Print what apply would do")
            .takes(HOSTS)
            .flags(
                withPool(
                    HostsOptions.FORMAT,
                    flag("--exit-code", "", "Exit with 10 when there is something to do")))
            .examples("skep bootstrap plan -f hosts.yaml")
            .changes(Command.Effect.NEVER)
            .runs(BootstrapCommands::runPlan),
        Command.of("bootstrap reboot", "Reboot hosts one after another, and keep services running")
            .takes(Positionals.any("[HOST...]"))
            .flags(
                HostsOptions.SWARM,
                ContextCommands.SSH_CONFIG,
                ContextCommands.IDENTITY,
                HostsOptions.HOST_KEYS,
                HostsOptions.PASSWORD,
                HostsOptions.YES,
                HostsOptions.FORMAT,
                flag(
                    "--if-required",
                    "",
                    "Only the hosts that ask for a reboot or have a newer kernel"),
                Option.value(
                    "--balancer-wait",
                    "duration",
                    "Time for load balancers before and after each reboot (default: by their checks)"),
                ClusterWaits.FLAG,
                Option.value("--timeout", "duration", "Longest wait for each step (default 15m)"),
                flag("--dry-run", "", "Print the plan and stop"))
            .examples("skep bootstrap reboot", "skep bootstrap reboot --if-required --yes n4 n5")
            .runs(RebootCommand::run),
        Command.of("bootstrap replace", "Replace a host, dead or alive, with a new one")
            .takes(new Positionals("OLD USER@HOST[:PORT]", 2, 2, false))
            .flags(
                without(
                        HostsOptions.FILE,
                        HostsOptions.FORMAT,
                        Evacuation.FLAG,
                        HostsOptions.VERBOSE,
                        flag("--dry-run", "", "Print the plan and stop"))
                    .stream()
                    // The number of managers does not change.
                    .filter(option -> !option.equals(HostsOptions.EVEN))
                    .toList())
            .examples("skep bootstrap replace m2 root@m4")
            .runs(MemberCommands::replace),
        Command.of("bootstrap reset", "Undo what bootstrap did on hosts, and only that")
            .takes(HOSTS)
            .flags(
                withoutInstalling(
                    HostsOptions.FORMAT,
                    HostsOptions.VERBOSE,
                    Option.many("--host", "Only this host of the inventory"),
                    Option.value(
                        "--confirm",
                        "NAME",
                        "Do not ask for confirmation if this is the swarm's name")))
            .examples("skep bootstrap reset", "skep bootstrap reset --host m2")
            .runs(ResetCommand::run),
        Command.of("bootstrap resume", "Continue the last run")
            .flags(
                with(
                    HostsOptions.FORMAT,
                    HostsOptions.VERBOSE,
                    flag("--dry-run", "", "Print the plan and stop")))
            .examples("skep bootstrap resume", "skep bootstrap resume --swarm prod")
            .runs(LastRun::resume),
        Command.of("bootstrap rm", "Drain a host, remove it from the swarm and forget it")
            .takes(Positionals.one("HOST"))
            .flags(
                HostsOptions.SWARM,
                ContextCommands.SSH_CONFIG,
                ContextCommands.IDENTITY,
                HostsOptions.HOST_KEYS,
                HostsOptions.PASSWORD,
                HostsOptions.YES,
                HostsOptions.FORMAT,
                Option.value("--node", "string", "The node of a dead host, if skep cannot tell"),
                flag("--force", "", "Remove a ready node even if SSH to it fails"),
                Evacuation.FLAG,
                HostsOptions.VERBOSE,
                flag("--dry-run", "", "Print the plan and stop"))
            .examples("skep bootstrap rm n4", "skep bootstrap rm --dry-run m2")
            .runs(RemoveCommand::run),
        Command.of("bootstrap schema", "Print the JSON Schema of inventory files, for editors")
            .examples("skep bootstrap schema >inventory.schema.json")
            .runs((context, _) -> {
              context.console().out().print(FactsScript.resource("inventory.schema.json"));
              return Exit.OK;
            }),
        Command.of(
                "bootstrap status",
                "Show what is on each host, and the last step that was done there")
            .takes(HOSTS)
            .flags(withoutInstalling(HostsOptions.FORMAT))
            .examples("skep bootstrap status")
            .changes(Command.Effect.NEVER)
            .runs(HostsStatus::run));
  }

  private static List<Option> with(Option... more) {
    var options = new ArrayList<>(HostsOptions.COMMON);
    options.addAll(List.of(more));
    return options;
  }

  private static List<Option> withPool(Option... more) {
    var options = with(more);
    options.addAll(List.of(HostsOptions.POOL, HostsOptions.POOL_MASK));
    return options;
  }

  private static List<Option> without(Option one, Option... more) {
    var options = with(more);
    options.remove(one);
    return options;
  }

  /// `--install-docker` and `--allow-even` stay, because released versions accept them.
  private static List<Option> withoutInstalling(Option... more) {
    var options = with(more);
    options.removeAll(
        List.of(HostsOptions.OPEN_FIREWALL, EncryptFlag.OPTION, HostsOptions.RUNTIME));
    return options;
  }

  private static Exit runCheck(CommandContext context, Arguments arguments) {
    try (var bootstrap = Bootstrap.ofNamed(context, arguments)) {
      bootstrap.inspect();
      bootstrap.show();
      if (bootstrap.isJson()) {
        context.line(JsonText.write(bootstrap.json()));
      }
      return bootstrap.hasProblems() ? Exit.CONFLICT : Exit.OK;
    }
  }

  private static Exit runPlan(CommandContext context, Arguments arguments) {
    var inventory = KnownSwarms.of(context).wanted(context, arguments);
    try (var bootstrap =
        Bootstrap.of(context, arguments, inventory, HostsOptions.source(arguments))) {
      bootstrap.inspect();
      bootstrap.show();
      if (bootstrap.isBlocked()) {
        if (bootstrap.isJson()) {
          context.line(JsonText.write(bootstrap.json()));
        }
        return Exit.CONFLICT;
      }
      var plan = bootstrap.plan();
      var former = FormerNodes.of(bootstrap, "");
      PlanText.print(context.console(), bootstrap, plan, former, "");
      boolean hasWork = plan.isRequired() || !former.isEmpty();
      return hasWork && arguments.isOn("--exit-code") ? Exit.CHANGES_PENDING : Exit.OK;
    }
  }

  /// The run that was begun last on this machine. Resuming repeats it: everything is inspected
  /// again, and finished steps are skipped.
  static final class LastRun {
    private LastRun() {}

    static Exit resume(CommandContext context, Arguments arguments) {
      if (arguments.has("--file")) {
        return ApplyCommand.run(context, arguments);
      }
      var inventory = HostsOptions.withFlags(inventory(context, arguments), arguments);
      return ApplyCommand.run(context, arguments, inventory, HostSource.FILE);
    }

    private static Inventory inventory(CommandContext context, Arguments arguments) {
      var runs = UserDirectories.of(context.console().environment()).state().resolve("runs");
      var swarms = KnownSwarms.of(context);
      var cluster = arguments.text("--swarm");
      // Not the default context: a new swarm has none until its first run has succeeded.
      if (cluster.isEmpty() && swarms.isContextOverridden()) {
        cluster = swarms.target(arguments).cluster();
      }
      try {
        var last = last(runs, cluster);
        if (last.isEmpty()) {
          throw new UserError(
              Exit.NOT_FOUND, "no run to go on with in " + runs, "see skep bootstrap apply --help");
        }
        var file = last.get().resolve("inventory.yaml");
        context.warn("resuming " + last.get().getFileName());
        return InventoryReader.read(file.toString(), Files.readString(file), _ -> "");
      } catch (IOException | InventoryException e) {
        throw new UserError(
            Exit.FAILED, "cannot read the last run: " + Failures.message(e), "use -f hosts.yaml");
      }
    }

    /// The directory of the newest run. The names of runs sort by time.
    ///
    /// @param cluster empty: any
    private static Optional<Path> last(Path runs, String cluster) throws IOException {
      if (!Files.isDirectory(runs)) {
        return Optional.empty();
      }
      var name = "\\d+-\\d+-" + (cluster.isEmpty() ? ".*" : Pattern.quote(cluster));
      try (var directories = Files.list(runs)) {
        return directories
            .filter(directory -> directory.getFileName().toString().matches(name))
            .filter(directory -> Files.exists(directory.resolve("inventory.yaml")))
            .max(Comparator.comparing(directory -> directory.getFileName().toString()));
      }
    }
  }

  /// `skep bootstrap adopt`: apply for hosts that are in use. Docker is never installed, and
  /// afterwards it is shown that every Docker Engine is the same process with the same containers
  /// as before.
  static final class AdoptCommand {
    private AdoptCommand() {}

    static Exit run(CommandContext context, Arguments arguments) {
      var all = KnownSwarms.of(context).wanted(context, arguments);
      var inventory = all.withDocker(new Inventory.Docker(false, all.docker().minMajor()));
      try (var bootstrap =
          Bootstrap.of(context, arguments, inventory, HostsOptions.source(arguments))) {
        var apply = new ApplyCommand(context, bootstrap);
        var exit = apply.run(arguments.isOn("--dry-run"));
        var before = engines(bootstrap);
        bootstrap.see();
        var after = engines(bootstrap);
        before.forEach((host, engine) -> {
          var now = after.getOrDefault(host, engine);
          if (!now.process().equals(engine.process())
              || !now.foreign().containsAll(engine.foreign())) {
            throw new UserError(
                Exit.FAILED,
                "containers of " + bootstrap.shown(host) + " are not those of before",
                "see `docker ps -a` there");
          }
        });
        if (bootstrap.isJson()) {
          return exit;
        }
        int containers = before.values().stream().mapToInt(one -> one.foreign().size()).sum();
        context.line(
            "%d containers that were there are untouched, no Docker Engine was restarted"
                .formatted(containers));
        return exit;
      }
    }

    private static Map<String, DockerFacts> engines(Bootstrap bootstrap) {
      var engines = new TreeMap<String, DockerFacts>();
      bootstrap
          .sights()
          .forEach(
              sight -> sight.facts().ifPresent(facts -> engines.put(sight.name(), facts.docker())));
      return engines;
    }
  }

  /// `skep bootstrap add` and `skep bootstrap replace`: other hosts for a swarm that bootstrap
  /// made.
  static final class MemberCommands {
    private MemberCommands() {}

    static Exit add(CommandContext context, Arguments arguments) {
      var role = role(arguments);
      var labels = labels(arguments);
      try (var bootstrap = open(context, arguments, arguments.positionals())) {
        bootstrap.see();
        choose(bootstrap, arguments, arguments.positionals(), role, labels);
        return new ApplyCommand(context, bootstrap).run(arguments.isOn("--dry-run"));
      }
    }

    /// Logs in to the swarm's present hosts.
    ///
    /// @param words the new hosts, which are checked first
    private static Bootstrap open(CommandContext context, Arguments arguments, List<String> words) {
      var withoutKey = arguments.with(ContextCommands.IDENTITY.name(), List.of());
      var known = HostsOptions.withFlags(KnownSwarms.of(context).target(arguments), withoutKey);
      return Bootstrap.of(context, arguments, keyed(known, words, arguments), HostSource.SAVED);
    }

    /// Adds hosts to the inventory, as the only ones that may be changed.
    private static List<HostEntry> choose(
        Bootstrap bootstrap,
        Arguments arguments,
        List<String> words,
        Role role,
        SortedMap<String, String> labels) {
      var known = bootstrap.inventory();
      var wanted = keyed(KnownSwarms.added(known, words, role, labels), words, arguments);
      var chosen =
          named(known, words).hosts().stream().flatMap(host -> wanted.find(host).stream()).toList();
      bootstrap.choose(wanted, chosen.stream().map(HostEntry::name).collect(Collectors.toSet()));
      return chosen;
    }

    private static Inventory named(Inventory known, List<String> words) {
      return KnownSwarms.added(known.withHosts(List.of()), words, Role.WORKER, new TreeMap<>());
    }

    /// Gives the named hosts their typed users and the key of `--identity`. A failed run may have
    /// stored another login for them.
    private static Inventory keyed(Inventory all, List<String> words, Arguments arguments) {
      var named = named(all, words);
      var key = ContextCommands.identity(arguments);
      return KnownSwarms.withLogins(
          all, named.withLogin(HostEntry.Login.BY_CONFIGURATION.withIdentity(key)));
    }

    private static Role role(Arguments arguments) {
      var word = arguments.has("--role") ? arguments.text("--role") : "worker";
      if (!List.of("worker", "manager").contains(word)) {
        throw UserError.usage("unknown role " + word, "use worker or manager");
      }
      return Role.valueOf(word.toUpperCase(Locale.ROOT));
    }

    private static SortedMap<String, String> labels(Arguments arguments) {
      var labels = new TreeMap<String, String>();
      for (var label : arguments.texts("--label")) {
        int equals = label.indexOf('=');
        if (equals < 1) {
          throw UserError.usage("no label: " + label, "write it as key=value");
        }
        labels.put(label.substring(0, equals), label.substring(equals + 1));
      }
      return labels;
    }

    static Exit replace(CommandContext context, Arguments arguments) {
      var word = List.of(arguments.positional(1));
      try (var bootstrap = open(context, arguments, word)) {
        bootstrap.swarmHosts().keepRemoved(arguments.positional(0));
        bootstrap.see();
        var old = HostNames.find(bootstrap, arguments.positional(0)).entry();
        var newcomer = choose(bootstrap, arguments, word, old.role(), old.labels()).getFirst();
        return new Replacement(context, bootstrap, old, newcomer, arguments.isOn("--move-volumes"))
            .run(arguments.isOn("--dry-run"));
      }
    }
  }
}
