package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.architecture.MainClass.in;
import static skep.architecture.MainClass.typesUsed;
import static skep.architecture.Packages.packageOf;
import static skep.architecture.Packages.skep;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which module and which package may use which other one, and which library.
final class LayersTest {
  /// The module of each package with sources.
  private static final Map<String, String> MODULES =
      MainSource.ALL.stream()
          .collect(Collectors.toMap(MainSource::packageName, MainSource::module, (one, _) -> one));

  /// Generated code may have a package of its own, below one with sources.
  private static String moduleOf(String type) {
    var name = packageOf(type);
    return name.isEmpty() ? "" : MODULES.containsKey(name) ? MODULES.get(name) : moduleOf(name);
  }

  /// Installed hosts name `skep.Main`, and other programs name the packages of `api`.
  @Test
  void a_package_begins_with_the_name_of_its_module() {
    var prefixes = new TreeMap<String, Packages>();
    for (var module : MODULES.values()) {
      prefixes.put(module, skep(module.replace("ssh-", "") + ".."));
    }

    assertThat(MainSource.ALL)
        .hasSizeGreaterThan(1500)
        .filteredOn(source -> {
          var type = source.packageName() + "." + source.name();
          return source.module().equals("api")
              ? prefixes.values().stream().anyMatch(prefix -> prefix.has(type))
              : !prefixes.getOrDefault(source.module(), Layers.BASE).has(type);
        })
        .extracting(source -> source.module() + ": " + source.packageName() + "." + source.name())
        .containsExactlyInAnyOrder("shell: skep.Main", "shell: skep.package-info");
  }

  @ParameterizedTest
  @CsvSource({
    "api,           api",
    "base,          api base",
    "protocol,      api base protocol",
    "spec,          api base protocol spec",
    "health,        api base protocol spec health",
    "compose,       api base spec compose",
    "common,        api base protocol health common",
    "ingress,       api base protocol spec ingress",
    "core,          api base protocol spec health ingress core",
    "cluster,       api base protocol spec health ingress core cluster",
    "ssh-bootstrap, api base ssh-bootstrap",
    "tui,           api base protocol spec health common tui",
    "project,       api base protocol spec health compose common core project"
  })
  void a_module_uses_only_those_below_it(String module, String allowed) {
    var classes = MainClass.ALL.stream().filter(each -> moduleOf(each.name()).equals(module));
    var used =
        classes
            .flatMap(each -> each.types().stream())
            .filter(type -> type.startsWith("skep."))
            .distinct()
            .map(LayersTest::moduleOf)
            .distinct();

    assertThat(used).contains(module).isSubsetOf(allowed.split(" "));
  }

  @Test
  void api_has_only_what_its_client_needs() {
    var uses = new TreeMap<String, Set<String>>();
    for (var each : MainClass.ALL) {
      var used = uses.computeIfAbsent(topLevel(each.name()), _ -> new TreeSet<>());
      each.types().forEach(type -> used.add(topLevel(type)));
    }
    var needed = new ArrayList<>(List.of("skep.client.ApiClient"));
    for (int i = 0; i < needed.size(); i++) {
      uses.getOrDefault(needed.get(i), Set.of()).stream()
          .filter(type -> uses.containsKey(type) && !needed.contains(type))
          .forEach(needed::add);
    }

    assertThat(MainSource.ALL)
        .filteredOn(
            source -> source.module().equals("api") && !source.name().equals("package-info"))
        .extracting(source -> source.packageName() + "." + source.name())
        .isNotEmpty()
        .isSubsetOf(needed);
  }

  private static String topLevel(String type) {
    return type.split("\\$")[0];
  }

  @Test
  void every_package_of_the_daemon_has_a_layer() {
    var layered = Layers.FROM_THE_BOTTOM.stream().reduce(Packages::and).orElseThrow();

    assertThat(Layers.DAEMON)
        .filteredOn(each -> !layered.has(each.name()) && !each.isJsonAdapter())
        .extracting(MainClass::name)
        .allMatch(name -> name.endsWith(".package-info"));
  }

  @Test
  void layers_use_only_lower_layers() {
    var above = new Packages(List.of());
    for (var layer : Layers.FROM_THE_BOTTOM.reversed()) {
      assertThat(usesOf(in(layer), above)).isEmpty();
      above = above.and(layer);
    }
  }

  @Test
  void adapters_do_not_know_each_other() {
    for (var name : Layers.ADAPTERS.names()) {
      var others = Layers.ADAPTERS.names().stream().filter(other -> !other.equals(name)).toList();
      assertThat(usesOf(in(Packages.of(name)), new Packages(others))).isEmpty();
    }
  }

  /// The connections of `client` that `bootstrap` uses are byte streams, and know nothing of the
  /// API. Neither does a version number.
  @ParameterizedTest
  @CsvSource({
    "cluster.loop,        cluster.loop",
    "tui..,               tui.. base.text common.. client.. health.. model.. protocol protocol.model spec",
    "bootstrap..,         bootstrap.. base.outgoing base.text",
    "bootstrap.inventory, bootstrap.inventory base.outgoing base.text",
    "bootstrap.host,      bootstrap.host bootstrap.inventory base.outgoing base.text",
    "bootstrap.plan,      bootstrap.plan bootstrap.host bootstrap.inventory base.outgoing base.text",
    "bootstrap.run,       bootstrap.run bootstrap.plan bootstrap.host bootstrap.inventory base.outgoing base.text",
    "bootstrap.relay,     bootstrap.relay base.outgoing base.text",
    "bootstrap.ssh,       bootstrap.ssh bootstrap.relay bootstrap.host bootstrap.inventory base.outgoing base.text"
  })
  void a_package_uses_only_what_is_listed(String user, String allowed) {
    var listed = skep(allowed).and(Layers.BASE);
    var streams = "skep\\.(client\\.(DaemonDialer|StreamConnection)|model\\.SkepVersion)(\\$.*)?";

    assertThat(
            typesUsed(
                in(skep(user)),
                type ->
                    type.startsWith("skep.")
                        && !listed.has(type)
                        && !(user.startsWith("bootstrap") && type.matches(streams))))
        .isEmpty();
  }

  @Test
  void every_package_of_bootstrap_is_listed() {
    assertThat(MODULES.keySet())
        .filteredOn(name -> name.startsWith("skep.bootstrap."))
        .allMatch(name -> name.matches("skep.bootstrap.(inventory|host|plan|run|relay|ssh)"));
  }

  @Test
  void what_all_commands_share_knows_no_noun() {
    var nouns =
        skep(
            """
            shell.bootstrap shell.context shell.ingress shell.node shell.project shell.service
            shell.stack shell.swarm shell.system shell.volume
            """);

    var shared =
        skep(
            """
            shell.command shell.dispatch shell.flags shell.format shell.help shell.logs shell.output
            shell.terminal shell.waits
            """);

    assertThat(usesOf(in(shared), nouns)).isEmpty();
  }

  @Test
  void packages_have_no_cycles() {
    var uses = new TreeMap<String, Set<String>>();
    for (var each : MainClass.ALL) {
      var own = packageOf(each.name());
      var used = uses.computeIfAbsent(own, _ -> new TreeSet<>());
      each.types().stream()
          .filter(type -> type.startsWith("skep."))
          .forEach(type -> used.add(packageOf(type)));
      used.remove(own);
    }
    var checked = new HashSet<String>();
    uses.keySet().forEach(name -> assertNoCycle(name, List.of(), uses, checked));
  }

  private static void assertNoCycle(
      String name, List<String> path, Map<String, Set<String>> uses, Set<String> checked) {
    assertThat(path).as("a chain of packages that leads to %s", name).doesNotContain(name);
    if (checked.add(name)) {
      var longer = new ArrayList<>(path);
      longer.add(name);
      uses.getOrDefault(name, Set.of()).forEach(next -> assertNoCycle(next, longer, uses, checked));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "com.cronutils..,           core.cron",
    "com.fasterxml.jackson..,   cluster.engine.docker.. shell.ingress",
    "com.github.dockerjava..,   cluster.engine.docker..",
    "com.googlecode.lanterna.., tui.terminal",
    "com.jcraft.jsch..,         bootstrap.ssh",
    "io.microraft..,            cluster.raft..",
    "io.netty..,                ingress.boring..",
    "org.bouncycastle..,        protocol.backup.. cluster.ca.. ingress.ca ingress.password.. ingress.pem",
    "org.eclipse.jetty..,       cluster.api.http.. cluster.transport.. ingress.auth ingress.http2..",
    "org.jgroups..,             cluster.raft.. cluster.transport..",
    "org.jline..,               shell.prompt shell.terminal",
    "org.snakeyaml..,           bootstrap.inventory compose.. shell.ingress",
    "picocli..,                 shell.command"
  })
  void a_library_stays_behind_its_adapter(String library, String adapters) {
    var homes = skep(adapters);
    var others = MainClass.ALL.stream().filter(each -> !homes.has(each.name())).toList();

    assertThat(usesOf(in(homes), Packages.of(library))).isNotEmpty();
    // `ManagerRuntime` hands a method of one adapter to another, and so names its parameter.
    assertThat(usesOf(others, Packages.of(library)))
        .allMatch(use -> use.matches(".*ManagerRuntime: .*ServerWebSocketContainer"));
  }

  @Test
  void the_dashboard_uses_no_library_of_the_daemon() {
    var allowed =
        Packages.of("skep.. java.. org.jspecify.. org.pcollections.. com.googlecode.lanterna..");

    assertThat(typesUsed(in(skep("tui..")), type -> !allowed.has(type))).isEmpty();
  }

  private static List<String> usesOf(List<MainClass> classes, Packages packages) {
    return typesUsed(classes, packages::has);
  }
}
