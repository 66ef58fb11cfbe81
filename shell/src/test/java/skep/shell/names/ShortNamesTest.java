package skep.shell.names;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.Exit;
import skep.shell.Commands;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandTable;
import skep.shell.line.Completer;
import skep.shell.line.Names;
import skep.shell.names.NameSlots.NameForm;

/// Every kind has an object `shop_web`, and the directory has the project `shop`.
final class ShortNamesTest {
  private static final CommandTable TABLE = Commands.table();
  private static final Pattern KINDS =
      Pattern.compile("SERVICE|TASK|JOB|VOLUME|NETWORK|SECRET|CONFIG");

  @TempDir Path root;
  private final List<Arguments> received = new ArrayList<>();
  private List<String> services =
      List.of("shop_web", "shop_db", "shop_my-app", "cache", "shop_cache");

  @BeforeEach
  void write() throws IOException {
    Files.writeString(root.resolve("compose.yaml"), "name: shop\nservices: {}");
  }

  private FakeApi api() {
    var api = new FakeApi();
    var files = "[{\"Spec\":{\"Name\":\"shop_web\"}}]";
    return api.on("GET /secrets", files)
        .on("GET /configs", files)
        .on("GET /networks", "[{\"Name\":\"shop_web\"}]")
        .on("GET /skep/volumes", "[{\"Name\":\"shop_web\"}]")
        .on("GET /skep/volume-homes", "[]")
        .on("GET /nodes", "[{\"Description\":{\"Hostname\":\"db\"}}]")
        .on("GET /services", () -> services(api.calls.getLast()));
  }

  private String services(String call) {
    boolean isOtherStack = call.contains("namespace=") && !call.contains("namespace=shop\"");
    var service =
        "{\"ID\":\"db1\",\"Spec\":{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"}}}}";
    return services.stream()
        .filter(name -> !isOtherStack && (!call.contains("namespace") || name.startsWith("shop_")))
        .map(name -> service.replace("%s", name))
        .collect(Collectors.joining(",", "[", "]"));
  }

  /// Runs the real parser and resolver, with handlers that only note their arguments.
  private Run run(String line, Exit exit) {
    Command.Handler noting =
        (CommandContext _, Arguments arguments) -> {
          received.add(arguments);
          arguments.read().addAll(arguments.values().keySet());
          return exit;
        };
    var commands =
        TABLE.commands().stream()
            .map(c ->
                new Command(
                    c.path(),
                    "",
                    c.positionals(),
                    c.options(),
                    c.lacking(),
                    List.of(),
                    false,
                    c.projectUse(),
                    c.safety(),
                    noting))
            .toList();
    return Run.with(
        new CommandTable(TABLE.nouns(), commands), api(), Map.of("PWD", root.toString()), line);
  }

  private static List<Command> takingNames() {
    return TABLE.commands().stream()
        .filter(command -> KINDS.matcher(command.positionals().usage()).find())
        .toList();
  }

  private static String line(Command command) {
    var usage = command.positionals().usage();
    var first = usage.contains("=") ? "web=1" : usage.contains("SERVICE:") ? "web:/a" : "web";
    return String.join(" ", command.path())
        + " "
        + first
        + " x".repeat(Math.max(0, command.positionals().min() - 1));
  }

  @Test
  void every_command_takes_short_names_unless_it_creates_deletes_or_reads_the_files() {
    assertThat(takingNames()).hasSizeGreaterThan(50);
    for (var command : takingNames()) {
      var run = run(line(command), Exit.OK);
      if (NameSlots.deletes(command) && NameForm.of(command) == NameForm.FULL) {
        assertThat(run.exits(3).err()).contains("need the full name", "that is shop_web");
      } else if (!command.positionals().isPassedOn()) {
        run.exits(0);
        assertThat(received.getLast().positional(0))
            .as(command.fullName())
            .startsWith(NameForm.of(command) == NameForm.SHORT_OR_FULL ? "shop_web" : "web");
      }
    }
  }

  /// A new word here must be no name of a project's object, or `NameSlots` must learn it.
  @Test
  void other_words_of_usage_lines_name_nothing_in_a_project() {
    var words = new TreeSet<String>();
    TABLE
        .commands()
        .forEach(c -> words.addAll(Arrays.asList(c.positionals().usage().split("[^A-Z]+"))));
    words.removeIf(KINDS.asMatchPredicate());

    assertThat(words)
        .isSubsetOf(
            Set.of(
                ("|ARG|CHAIN|COMMAND|CONTAINER|CONTEXT|DESTINATION|FILE|HOST|IMAGE|KEY|LOCAL|NAME|NODE|OLD"
                        + "|OPTIONS|PATH|PORT|PROJECT|REGISTRY|REPLICAS|REPOSITORY|ROUTE|SOURCE|STACK|TAG|USER|VALUE")
                    .split("\\|", -1)));
    assertThat(TABLE.commands())
        .filteredOn(c -> c.path().getFirst().matches("service|job|volume|network|secret|config"))
        .noneMatch(c -> c.positionals().usage().contains("NAME"));
  }

  @Test
  void tab_offers_short_names_where_they_are_accepted() {
    var one = new LinkedHashMap<>(Map.of("shop_web", ""));
    var names = new Names(_ -> one).withProject(() -> Optional.of("shop"));
    var completer = new Completer(TABLE, new LinkedHashMap<>());
    for (var command : takingNames()) {
      assertThat(completer.complete(command.path(), "w", names).isEmpty())
          .as(command.fullName())
          .isEqualTo(NameForm.of(command) == NameForm.FULL);
    }
    assertThat(completer.complete(List.of("restart"), "", names))
        .extracting(Completer.Candidate::value)
        .containsOnly("web");
    assertThat(completer.complete(List.of("restart"), "sh", names))
        .extracting(Completer.Candidate::value)
        .containsOnly("shop_web");
    assertThat(completer.complete(List.of("service", "update", "--secret-rm"), "", names))
        .extracting(Completer.Candidate::value)
        .containsOnly("web");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          restart web.1 db my.app | shop_web.1 shop_db shop_my-app
          restart cache cache.1 shop_web other | cache cache.1 shop_web other
          changes db | db
          logs shop | shop
          exec web cat web | shop_web cat web
          cp ./web:a web.2:/b:c | ./web:a shop_web.2:/b:c
          volume home web web --service db | shop_web web {--service=[shop_db]}
          events --filter service=web | {--filter=[service=shop_web]}
          service ls -f name=web | {--filter=[name=web]}
          service create --network web --network name=web,alias=web web | web {--network=[shop_web, name=shop_web,alias=web]}
          service update --secret-add web db | shop_db {--secret-add=[source=shop_web,target=web]}
          service update --config-add src=web,target=/a db | shop_db {--config-add=[src=shop_web,target=/a]}
          service update --secret-rm web --config-rm web x | x {--config-rm=[shop_web], --secret-rm=[shop_web]}
          volume restore --from web --password-secret web x | x {--from=[shop_web], --password-secret=[shop_web]}
          """)
  void only_names_are_replaced(String line, String expected) {
    run(line, Exit.OK).exits(0);

    var got = received.getLast();
    var flags = got.values().isEmpty() ? "" : new TreeMap<>(got.values()).toString();
    assertThat((String.join(" ", got.positionals()) + " " + flags).strip()).isEqualTo(expected);
  }

  @Test
  void what_is_not_found_gets_a_hint() {
    run("logs wbe", Exit.NOT_FOUND)
        .complains("hint:  the services of project shop: cache, db, my-app, web\n");
    run("volume inspect x", Exit.NOT_FOUND).complains("hint:  the volumes of project shop: web\n");
    run("logs db1", Exit.OK).complains("");

    services = List.of();
    run("logs web", Exit.NOT_FOUND)
        .complains("hint:  project shop is not deployed; `skep up` deploys it\n");
  }

  @Test
  void a_broken_file_leaves_names_as_they_are() throws IOException {
    Files.writeString(root.resolve("compose.yaml"), "name: shop\nservices: [");

    run("restart web cache", Exit.OK).exits(0).complains("");

    assertThat(received.getLast().positionals()).containsExactly("web", "cache");
  }
}
