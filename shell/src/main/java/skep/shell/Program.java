package skep.shell;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import skep.base.Directories;
import skep.client.ApiClient;
import skep.client.DaemonDialer.UnixConnection;
import skep.common.Api;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.UserDirectories;
import skep.model.ModelJson;
import skep.model.ProjectVariables;
import skep.model.SkepVersion;
import skep.model.User.UserRole;
import skep.protocol.ExecChannel;
import skep.protocol.ExecChannel.Packet;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.UserRequests;
import skep.shell.ShellCompletion.DaemonNames;
import skep.shell.bootstrap.OperatorLogin;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.DaemonStarter;
import skep.shell.command.CommandResult;
import skep.shell.command.CommandTable;
import skep.shell.command.ContextListener;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DaemonLink;
import skep.shell.context.TrainingLogin;
import skep.shell.dispatch.Shell;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;
import skep.shell.system.BootUnit;
import skep.shell.system.DaemonService;
import skep.shell.system.DetachedDaemon;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.JLinePager;
import skep.shell.waits.SystemPacer;
import skep.text.Failures;

/// The faces of the program, all over the same commands: one command, a script, a prompt, another
/// shell's Tab. One command alone loads nothing of the others.
public final class Program {
  static final String COMPLETE = "__complete";
  private static final String TRAIN = "__train";

  private final Console console;
  private final DaemonLink link;
  private final ConnectionConsole notes;
  private final Supplier<String> version;

  /// The demo that runs in this process.
  private final Optional<InteractiveDemo> demo;

  /// The user's, once the prompt has read it.
  private volatile UserRole role = UserRole.ADMIN;

  /// `main` makes this first of all that takes time.
  private final long startedNanos = System.nanoTime();

  /// @param console of the process
  /// @param endpoint the daemon that commands are for
  public Program(Console console, DaemonEndpoint endpoint, Supplier<String> version) {
    this(console, endpoint, version, Optional.empty());
  }

  Program(
      Console console,
      DaemonEndpoint endpoint,
      Supplier<String> version,
      Optional<InteractiveDemo> demo) {
    this(console, new ConnectionConsole(console), endpoint, version, demo);
  }

  private Program(
      Console console,
      ConnectionConsole notes,
      DaemonEndpoint endpoint,
      Supplier<String> version,
      Optional<InteractiveDemo> demo) {
    this(
        console,
        notes,
        DaemonLink.of(
            endpoint,
            notes,
            () ->
                DaemonService.hint(
                    endpoint.socket().orElseThrow(), console.environment(), BootUnit.ofThisHost())),
        version,
        demo);
  }

  Program(
      Console console,
      ConnectionConsole notes,
      DaemonLink link,
      Supplier<String> version,
      Optional<InteractiveDemo> demo) {
    this.demo = demo;
    this.console = console;
    this.notes = notes;
    this.link = link;
    this.version = version;
  }

  /// @param words of the process
  /// @return exit code
  public int run(List<String> words) {
    var first = words.isEmpty() ? "" : words.getFirst();
    if (link.endpoint().socket().isEmpty()) {
      link.remote().prepare();
    }
    if (first.equals(COMPLETE)) {
      link.remote().stayInBackground();
      var names = new DaemonNames(client(), console.environment(), startedNanos);
      return new ShellCompletion(
              table(),
              console,
              () -> ShellCompletion.inProject(names.get(), context(console, new SystemPacer())))
          .run(words.subList(1, words.size()));
    }
    if (first.equals(TRAIN)) {
      return train(words.size() > 1 ? words.get(1) : "");
    }
    if (first.isEmpty() || first.startsWith("-") || first.equals("repl")) {
      return new ScriptsAndPrompt(this).run(words);
    }
    var table = Commands.table(words);
    var own = console.with(JLinePager.orProgram(console.environment()));
    // An endless command connects again and again, and another swarm may answer by then.
    var program = table.isEndless(words) ? pinned() : this;
    return command(table, words, program.context(own, new SystemPacer()));
  }

  /// Whether the JVM is to write down what it has learned at its end.
  public static boolean isTrainingRun(List<String> words) {
    return !words.isEmpty() && words.getFirst().equals(TRAIN);
  }

  private int train(String kind) {
    try {
      return new Training(version).run(kind);
    } catch (IOException e) {
      console.warn("error: " + Failures.message(e));
      return Exit.FAILED.code();
    }
  }

  /// Runs one command.
  ///
  /// @param own where it prints
  /// @param pacer how it is interrupted
  int command(List<String> words, Console own, Pacer pacer) {
    return command(words, own, pacer, Optional.empty());
  }

  /// @param shell that goes on after the command
  int command(List<String> words, Console own, Pacer pacer, Optional<CurrentContext> shell) {
    return command(Commands.table(words), words, context(own, pacer, shell));
  }

  private int command(CommandTable table, List<String> words, CommandContext context) {
    return new Shell(table, context, ShortNames.resolver(ProjectFinder.LOCAL), role).run(words);
  }

  void noteRole(UserRole known) {
    role = known;
  }

  /// The same program for another daemon.
  Program with(DaemonEndpoint daemon) {
    return new Program(console, notes, daemon, version, demo);
  }

  /// The same program for a process that stays open; see [DaemonLink#pinned].
  Program pinned() {
    return link.pin().isArmed() ? this : new Program(console, notes, link.pinned(), version, demo);
  }

  CommandContext context(Console own, Pacer pacer) {
    return context(own, pacer, Optional.empty());
  }

  private CommandContext context(Console own, Pacer pacer, Optional<CurrentContext> shell) {
    var api = new DaemonApi(link, own::warn);
    return new CommandContext(
        own,
        api,
        pacer,
        starter(api, pacer, own),
        new NodeEntries(own, own.environment(), version, demo),
        version,
        new Caller(this, shell),
        new CommandResult(),
        OperatorLogin::new);
  }

  /// The program that runs a command, and the shell in which it does, if any.
  record Caller(Program program, Optional<CurrentContext> shell) implements ContextListener {
    @Override
    public boolean hasNamedSwarm() {
      return program.endpoint().isChosen();
    }

    @Override
    public void contextWritten(String name) {
      shell.ifPresent(it -> it.contextWritten(name));
    }

    @Override
    public void contextChosen(String name) {
      shell.ifPresent(it -> it.contextChosen(name));
    }

    @Override
    public void contextRemoved(String name) {
      shell.ifPresent(it -> it.contextRemoved(name));
    }
  }

  /// A remote context never starts a daemon.
  private DaemonStarter starter(Api api, Pacer pacer, Console own) {
    var environment = own.environment();
    return endpoint()
        .socket()
        .map(socket ->
            DaemonService.of(
                socket, new DetachedDaemon(api, pacer, environment), environment, own::warn))
        .orElse(() -> {});
  }

  ApiClient client() {
    return link.client();
  }

  DaemonLink link() {
    return link;
  }

  ConnectionConsole notes() {
    return notes;
  }

  /// The demo of this process, if this program leads to it.
  Optional<InteractiveDemo> demo() {
    return demo.filter(it -> endpoint().socket().equals(Optional.of(it.socket())));
  }

  CommandTable table() {
    return Commands.table();
  }

  Console console() {
    return console;
  }

  DaemonEndpoint endpoint() {
    return link.endpoint();
  }

  /// `skep __train [nodes | shell | dash]`: does a little of everything people do, so that a JVM
  /// that writes an AOT cache on its way out (`launch.sh` starts one) has seen them. Everything in
  /// a cache is loaded whenever it is used, so there is one for `node ls` alone, one for the shell,
  /// one for the dashboard and one for all other commands. Changes nothing and needs no daemon or
  /// user.
  static final class Training {
    private static final List<String> NODES = List.of("node", "ls");
    private static final List<List<String>> OTHERS =
        List.of(
            List.of("node", "ls", "--filter", "role=manager", "--format", "{{.Hostname}}"),
            List.of("service", "ls"),
            List.of("service", "ps", "web"),
            List.of("service", "rm", "--help"),
            List.of("nod", "ls"),
            List.of("swarm", "status"),
            List.of("--version"),
            List.of("__complete", "--", "service", "rm", ""),
            List.of("__complete", "--", "node", "update", "--av"));
    private static final List<List<String>> IN_PROJECT =
        List.of(
            List.of("up", "--dry-run"), List.of("compose", "ps"), List.of("exec", "web", "true"));
    private static final List<List<String>> OVER_SSH =
        List.of(List.of("up"), List.of("exec", "api", "true"));

    /// With a digest and a name that is no registry's, nobody is asked for the image.
    private static final String IMAGE = "training.invalid/web@sha256:" + "0".repeat(64);

    private static final String PROJECT =
        """
        name: shop
        services:
          web:
            image: %s
            environment: {MODE: "${MODE:-test}"}
            ports: ["8081:80"]
            volumes: ["data:/data"]
            stop_grace_period: 1s
          api: {image: "%1$s"}
        volumes: {data: {}}
        """
            .formatted(IMAGE);

    private final Supplier<String> version;

    Training(Supplier<String> version) {
      this.version = version;
    }

    /// @param kind which archive is made; empty: that of most commands
    int run(String kind) throws IOException {
      // The temporary directory of macOS has too long a path for the keeper's socket.
      var directory = Files.createTempDirectory(Path.of("/tmp"), "skep-training-");
      var socket = directory.resolve("s");
      var project = directory.resolve("compose.yaml");
      try (var daemon = new TrainingDaemon(socket)) {
        var silence = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
        var environment =
            Map.of(
                "HOME",
                directory.toString(),
                "XDG_STATE_HOME",
                directory.toString(),
                "XDG_RUNTIME_DIR",
                directory.toString(),
                "PWD",
                directory.toString(),
                "TERM",
                "xterm-256color");
        var console = new Console(silence, silence, false, environment, Keyboard.NOBODY);
        var faces = new Program(console, DaemonEndpoint.local(socket), version);
        if (kind.equals("dash")) {
          var distant = overKeptLogin(faces, socket);
          distant.run(List.of(kind));
          // A time limit would end the run of a busy machine before it has drawn a row.
          DashCommand.train(
              distant.context(console, new SystemPacer()), () -> daemon.statusRequests.get() > 4);
          return Exit.OK.code();
        }
        faces.run(NODES);
        if (!kind.equals("nodes")) {
          OTHERS.forEach(faces::run);
        }
        if (kind.isEmpty()) {
          Files.writeString(project, PROJECT);
          IN_PROJECT.forEach(faces::run);
          OVER_SSH.forEach(overKeptLogin(faces, socket)::run);
        }
        if (kind.equals("shell")) {
          faces.run(List.of("-c", "node ls | grep m1 && service ls > /dev/null"));
          new ScriptsAndPrompt(faces).train();
        }
      } finally {
        Directories.deleteTree(directory);
      }
      return Exit.OK.code();
    }

    private static Program overKeptLogin(Program local, Path socket) throws IOException {
      var environment = local.console.environment();
      Files.createDirectories(UserDirectories.of(environment).runtime());
      var distant = local.with(TrainingLogin.keep(socket, environment));
      // If the keeper fails, no real login may take its place.
      distant.link.remote().stayInBackground();
      return distant;
    }
  }

  /// A socket that answers as the daemon of a small swarm would, always the same: what the JVM
  /// learns commands on where there is no daemon.
  static final class TrainingDaemon implements AutoCloseable {
    private static final String LENGTH = "Content-Length: ";
    private static final String VERSION_LINE =
        "\r\n" + ApiClient.VERSION + ": " + SkepVersion.CURRENT;

    private final ServerSocketChannel server;
    private final Map<String, String> responses = new HashMap<>();
    private final AtomicInteger statusRequests = new AtomicInteger();

    TrainingDaemon(Path socket) throws IOException {
      try (var file = requireNonNull(Program.class.getResourceAsStream("training-responses.txt"))) {
        for (var paragraph : new String(file.readAllBytes(), UTF_8).split("\n\n", -1)) {
          var parts = paragraph.split("\n", 2);
          List.of(parts[0].split(" ", -1)).forEach(path -> responses.put(path, parts[1]));
        }
      }
      this.server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      server.bind(UnixDomainSocketAddress.of(socket));
      Thread.ofPlatform().daemon(true).name("skep-training").start(this::serve);
    }

    private void serve() {
      while (server.isOpen()) {
        try {
          answer(server.accept());
        } catch (IOException _) {
          // closed, or a client that hung up: the next one
        }
      }
    }

    private void answer(SocketChannel client) throws IOException {
      var lines =
          new BufferedReader(new InputStreamReader(Channels.newInputStream(client), ISO_8859_1));
      var request = String.valueOf(lines.readLine()).split(" ", -1);
      long length = 0;
      for (var line = lines.readLine(); line != null && !line.isEmpty(); line = lines.readLine()) {
        if (line.startsWith(LENGTH)) {
          length = Long.parseLong(line.substring(LENGTH.length()));
        }
      }
      var _ = lines.skip(length);
      var target = request.length > 1 ? request[1] : "";
      if (target.equals(TransferRequest.PATH)) {
        runCommand(client);
        return;
      }
      statusRequests.addAndGet(target.equals("/skep/status") ? 1 : 0);
      boolean isStream = target.startsWith("/skep/events");
      var body = body(request[0], target);
      var bytes = body.getBytes(UTF_8);
      var head =
          "HTTP/1.1 "
              + (body.isEmpty() ? "404 Not Found" : "200 OK")
              + VERSION_LINE
              + "\r\nSkep-Revision: 1\r\nContent-Type: application/json\r\nContent-Length: "
              + (isStream ? Integer.MAX_VALUE : bytes.length)
              + "\r\n\r\n";
      client.write(ByteBuffer.wrap(head.getBytes(UTF_8)));
      client.write(ByteBuffer.wrap(bytes));
      if (!isStream) {
        client.close();
      }
    }

    /// Plays a node on which the command of an `exec` succeeds.
    private static void runCommand(SocketChannel client) throws IOException {
      client.write(ByteBuffer.wrap("HTTP/1.1 101 Switching Protocols\r\n\r\n".getBytes(UTF_8)));
      try (var stream = TransferStream.over(new UnixConnection(client), "the command")) {
        var _ = stream.readText();
        new ExecChannel(stream).send(Packet.ofNumbers(ExecChannel.EXIT, 0));
      }
    }

    private String body(String method, String target) {
      var path = target.split("\\?", -1)[0];
      return switch (path) {
        case "/services" ->
            "[" + responses.get(path + (target.contains("shop") ? "/shop_api" : "/web")) + "]";
        case "/skep/stacks/shop" ->
            method.equals("POST")
                ? "{\"Unchanged\":2,\"Settled\":true}"
                : "{\"Basis\":\"b1\",\"Revision\":0,\"Deployments\":[]}";
        case "/skep/stacks/shop/variables" -> ModelJson.write(ProjectVariables.none("shop"));
        case "/skep/whoami" -> ModelJson.write(UserRequests.OPERATOR);
        case "/skep/mount-sources" ->
            "[{\"NodeID\":\"n1\",\"Images\":[{\"Image\":\"%s\"}]}]".formatted(Training.IMAGE);
        default -> responses.getOrDefault(path, "");
      };
    }

    @Override
    public void close() throws IOException {
      server.close();
    }
  }
}
