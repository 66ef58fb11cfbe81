package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.sim.SimProject.Release;
import skep.shell.Operator;
import skep.shell.Operator.Screen;
import skep.shell.terminal.Console.Keyboard;

/// Runs the real commands of the users of the project `shop`, who agree to every question.
final class ShopShell {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(12);

  private final SimScheduler world;
  private final UserScript script;
  private final ShopHosts hosts;
  private final Path directory;
  private final Map<String, SimThread> threads = new TreeMap<>();
  private int commands;
  private int version;

  ShopShell(SimScheduler world, UserScript script, ShopHosts hosts, Path directory) {
    this.world = world;
    this.script = script;
    this.hosts = hosts;
    this.directory = directory;
    world.afterEveryEvent(() -> threads.values().forEach(SimThread::poll));
  }

  void close() {
    threads.values().forEach(SimThread::cancel);
    hosts.close();
  }

  /// Writes the Compose file that the next `up` deploys.
  ///
  /// @param constraint of the database; may be empty
  void writeRelease(int version, String constraint) {
    this.version = version;
    var file =
        """
        name: shop
        volumes: {data: {}}
        services:
          db:
            image: db:1
            restart: always
            volumes: ["data:/data"]
            healthcheck: &check {test: [CMD, check], interval: 2s}
            deploy: {placement: {constraints: [%2$s]}}
          migrate:
            image: migrate:%1$d
            depends_on: {db: {condition: service_healthy}}
          web:
            image: web:%1$d
            restart: always
            healthcheck: *check
            labels: {skep.route.shop.test: '80,tls=off'}
            deploy: {replicas: 2}
            depends_on:
              db: {condition: service_healthy}
              migrate: {condition: service_completed_successfully}
        """
            .formatted(version, constraint);
    try {
      Files.createDirectories(directory);
      Files.writeString(directory.resolve("compose.yaml"), file);
      // Keeps git from reading a repository that contains the directory.
      Files.writeString(directory.resolve(".git"), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Screen await(CompletableFuture<Screen> command) {
    if (!world.runUntil(command::isDone, COMMAND_LIMIT)) {
      throw new AssertionError("a command hangs");
    }
    return command.join();
  }

  CompletableFuture<Screen> start(Entrances daemons, String user, String line) {
    var begin = world.now();
    var release = new Release(version, directory, new TreeMap<>());
    var command =
        new UserCommand("c" + ++commands, UserCommand.Kind.NODE, release, line, List.of(), begin);
    var output = new ByteArrayOutputStream();
    var out = new PrintStream(output, true, UTF_8);
    var result = new CompletableFuture<Screen>();
    script.add("skep %s  # %s".formatted(line, user));
    Runnable body =
        () -> {
          var connection =
              new SimConnection(
                      world,
                      daemons,
                      Objects.requireNonNull(threads.get(command.id)),
                      command,
                      () -> false)
                  .reaching(hosts::transfer);
          int exit =
              SimShell.run(hosts.around(connection, line), connection, command, out, agreeing(out));
          var text = output.toString(UTF_8);
          var screen =
              new Screen(
                  line,
                  text.contains(ShopHosts.EXPORTED) || text.contains(ShopHosts.NO_LOGS) ? 0 : exit,
                  text);
          world.schedule(
              Duration.ZERO,
              () -> {
                threads.remove(command.id);
                script.detail(text);
                if (!Operator.onlyReads(line)) {
                  script.add("# `%s` exits with %d".formatted(line, screen.exit()));
                }
                result.complete(screen);
              });
        };
    world.schedule(Duration.ZERO, () -> Objects.requireNonNull(threads.get(command.id)).start());
    threads.put(command.id, new SimThread(world, body));
    return result;
  }

  private static Keyboard agreeing(PrintStream out) {
    return new Keyboard() {
      @Override
      public boolean isAttended() {
        return true;
      }

      @Override
      public String line(String prompt) {
        out.println(prompt + Operator.answer(prompt));
        return Operator.answer(prompt);
      }
    };
  }
}
