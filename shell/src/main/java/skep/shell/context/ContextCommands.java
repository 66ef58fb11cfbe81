package skep.shell.context;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import skep.base.ProcessDirectory;
import skep.bootstrap.relay.ConnectionBridge;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.text.Failures;
import skep.text.JsonText;

/// `skep context ...`: swarms by name. Also the other end of an API call by sudo.
public final class ContextCommands {

  public static final Option SSH_CONFIG = value("--ssh-config", "path", "Instead of ~/.ssh/config");

  public static final Option IDENTITY =
      value("--identity", "-i", "path", "Private key to log in with");

  private static final Option KEEP =
      flag(
          "--keep-connection", "", "Let commands share one SSH login (the default); =false: don't");

  private ContextCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("context create", "Create a context")
            .takes(Positionals.one("CONTEXT"))
            .flags(
                Option.many("--host", "How to reach a manager, ssh://user@host or unix:///path"),
                IDENTITY,
                KEEP,
                SSH_CONFIG,
                value("--jump", "string", "Hosts to go through, user@host[:port],..."))
            .lacks("--description --docker --from")
            .examples("skep context create prod --host ssh://root@m1 --host ssh://root@m2")
            .runs((context, arguments) ->
                with(context, contexts -> runCreate(context, arguments, contexts))),
        Command.of("context disconnect", "End kept SSH logins; without a name, all of them")
            .takes(Positionals.any("[CONTEXT...]"))
            .examples("skep context disconnect", "skep context disconnect prod")
            .runs((context, arguments) ->
                with(context, contexts -> runDisconnect(arguments, contexts))),
        Command.of("context ls", "List contexts")
            .flags(
                value(
                    "--format",
                    "string",
                    "Format output using a custom template: table, json or TEMPLATE"),
                flag("--quiet", "-q", "Only show context names"))
            .examples("skep context ls")
            .changes(Command.Effect.NEVER)
            .runs((context, arguments) ->
                with(context, contexts -> runList(context, arguments, contexts))),
        Command.of("context rm", "Remove contexts; their swarms stay")
            .takes(Positionals.some("CONTEXT [CONTEXT...]"))
            .lacks("--force!")
            .examples("skep context rm prod")
            .runs((context, arguments) ->
                with(
                    context,
                    contexts -> {
                      for (var name : arguments.positionals()) {
                        known(contexts, name);
                        contexts.remove(name);
                        context.line(name);
                      }
                      return Exit.OK;
                    })),
        Command.of("context show", "Print the context in use, and how it is reached")
            .takes(Positionals.any("[CONTEXT]"))
            .examples("skep context show")
            .changes(Command.Effect.NEVER)
            .runs((context, arguments) ->
                with(
                    context,
                    contexts -> {
                      var name =
                          arguments.positionals().isEmpty()
                              ? contexts.inUse().orElse(DaemonEndpoint.DEFAULT)
                              : arguments.positional(0);
                      context.line(
                          name.equals(DaemonEndpoint.DEFAULT)
                              ? name
                              : JsonText.write(Contexts.json(known(contexts, name))));
                      return Exit.OK;
                    })),
        Command.of("context update", "Change a context")
            .takes(Positionals.one("CONTEXT"))
            .flags(KEEP)
            .lacks("--description --docker")
            .examples("skep context update prod --keep-connection=false")
            .runs((context, arguments) ->
                with(context, contexts -> runUpdate(context, arguments, contexts))),
        Command.of("context use", "Set the context that commands are for")
            .takes(Positionals.one("CONTEXT"))
            .examples("skep context use prod", "skep context use default")
            .runs((context, arguments) ->
                with(
                    context,
                    contexts -> {
                      var name = arguments.positional(0);
                      if (!name.equals(DaemonEndpoint.DEFAULT)) {
                        known(contexts, name);
                      }
                      contexts.use(name);
                      context.line(name);
                      return Exit.OK;
                    })));
  }

  /// `skep dial-stdio`, which `ssh` runs on a host to reach its daemon.
  public static Command dial() {
    return Command.of("dial-stdio", "Connect standard input and output to this machine's daemon")
        .examples("ssh ops@m1 sudo skep dial-stdio")
        .runs((context, _) -> runDial(context));
  }

  /// Absolute path of the given ssh configuration, so that it works in any directory.
  public static String sshConfig(Arguments arguments) {
    var text = arguments.text("--ssh-config");
    return text.isEmpty() || text.equals("none")
        ? text
        : ProcessDirectory.absolute(Path.of(text)).toString();
  }

  /// Absolute path of the given key; empty if there is none. A leading `~/` is left for the login.
  public static String identity(Arguments arguments) {
    var text = arguments.text(IDENTITY.name());
    return text.matches("|~/.*|%d/.*")
        ? text
        : ProcessDirectory.absolute(Path.of(text)).normalize().toString();
  }

  private interface Action {
    Exit run(Contexts contexts) throws IOException;
  }

  private static Exit with(CommandContext context, Action action) {
    try {
      return action.run(Contexts.of(context));
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "cannot read or write contexts: " + Failures.message(e),
          "see ~/.config/skep");
    }
  }

  private static Exit runCreate(CommandContext context, Arguments arguments, Contexts contexts)
      throws IOException {
    var name = arguments.positional(0);
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*") || name.equals(DaemonEndpoint.DEFAULT)) {
      throw UserError.usage(
          "\"" + name + "\" cannot be a context's name", "use letters and digits");
    }
    var config = arguments.has("--ssh-config") ? sshConfig(arguments) : "";
    var ways = new ArrayList<Contexts.Way>();
    for (var host : arguments.texts("--host")) {
      var way = DaemonEndpoint.way(host);
      ways.add(
          new Contexts.Way(way.url(), identity(arguments), arguments.text("--jump"), "", config));
    }
    if (ways.isEmpty()) {
      throw UserError.usage("no --host is given", "use --host ssh://user@host for each manager");
    }
    var wanted =
        new Contexts.Context(name, ways, Optional.empty(), keepsConnection(arguments, ways));
    var existing = contexts.read(name);
    if (existing.isEmpty()) {
      contexts.write(wanted);
    } else if (!existing.get().equals(wanted)) {
      throw new UserError(
          Exit.CONFLICT,
          "context \"" + name + "\" already exists with other settings",
          "skep context rm " + name);
    }
    if (arguments.isOn(KEEP.name())) {
      try {
        new RemoteDaemon(
                new DaemonEndpoint(name, ways),
                new ConnectionConsole(context.console()),
                new SwarmPin(name))
            .dial()
            .close();
      } catch (IOException e) {
        if (existing.isEmpty()) {
          contexts.remove(name);
        }
        throw new UserError(
            Exit.UNREACHABLE,
            "cannot keep a connection: " + Failures.message(e),
            "without --keep-connection, the first command logs in");
      }
    }
    context.line(name);
    return Exit.OK;
  }

  private static Optional<Boolean> keepsConnection(Arguments arguments, List<Contexts.Way> ways) {
    if (arguments.isOn(KEEP.name()) && !ways.getFirst().url().startsWith("ssh://")) {
      throw UserError.usage(
          "there is no SSH connection to " + ways.getFirst().url(), "leave --keep-connection out");
    }
    return arguments.has(KEEP.name()) ? Optional.of(arguments.isOn(KEEP.name())) : Optional.empty();
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments, Contexts contexts)
      throws IOException {
    var before = known(contexts, arguments.positional(0));
    var keeps = keepsConnection(arguments, before.managers());
    if (keeps.isEmpty()) {
      throw UserError.usage(
          "nothing to change", "use --keep-connection or --keep-connection=false");
    }
    contexts.write(new Contexts.Context(before.name(), before.managers(), before.others(), keeps));
    if (!keeps.get()) {
      KeptConnection.end(contexts.places(), before);
    }
    context.line(before.name());
    return Exit.OK;
  }

  private static Exit runDisconnect(Arguments arguments, Contexts contexts) throws IOException {
    if (arguments.positionals().isEmpty()) {
      KeptConnection.endAll(contexts.places());
    }
    for (var name : arguments.positionals()) {
      KeptConnection.end(contexts.places(), known(contexts, name));
    }
    return Exit.OK;
  }

  private static Exit runList(CommandContext context, Arguments arguments, Contexts contexts)
      throws IOException {
    var used = contexts.inUse().orElse(DaemonEndpoint.DEFAULT);
    var managers = new LinkedHashMap<String, String>();
    managers.put(DaemonEndpoint.DEFAULT, "unix:///run/skep/skep.sock");
    for (var name : contexts.names()) {
      var urls =
          contexts.read(name).stream()
              .flatMap(saved -> saved.managers().stream())
              .map(Contexts.Way::url)
              .toList();
      managers.put(name, String.join(",", urls));
    }
    var listing =
        Listing.of(managers.entrySet())
            .column("Name", each -> each.getKey() + (each.getKey().equals(used) ? " *" : ""))
            .column("Managers", each -> each.getValue())
            .bool("Current", each -> each.getKey().equals(used));
    context
        .console()
        .out()
        .print(
            arguments.isOn("--quiet")
                ? listing.renderQuiet().replace(" *", "")
                : listing.render(arguments.text("--format")));
    return Exit.OK;
  }

  private static Contexts.Context known(Contexts contexts, String name) throws IOException {
    var saved = contexts.read(name);
    if (saved.isEmpty()) {
      var known = new ArrayList<>(contexts.names());
      known.addFirst(DaemonEndpoint.DEFAULT);
      throw DaemonEndpoint.unknown(name, known);
    }
    return saved.get();
  }

  private static Exit runDial(CommandContext context) {
    var socket =
        DaemonEndpoint.of(List.of(), context.console().environment())
            .socket()
            .orElseThrow(() ->
                UserError.usage("the daemon in use is not this machine's", "unset SKEP_HOST"));
    try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      var in = new FileInputStream(FileDescriptor.in);
      Thread.ofPlatform()
          .daemon()
          .start(() -> {
            try {
              ConnectionBridge.copy(in, Channels.newOutputStream(channel));
              channel.shutdownOutput();
            } catch (IOException _) {
              // the daemon has hung up: its response is what counts
            }
          });
      ConnectionBridge.copy(
          Channels.newInputStream(channel), new FileOutputStream(FileDescriptor.out));
      return Exit.OK;
    } catch (IOException e) {
      throw new UserError(
          Exit.UNREACHABLE,
          "no daemon at " + socket + ": " + Failures.message(e),
          "is it running?");
    }
  }
}
