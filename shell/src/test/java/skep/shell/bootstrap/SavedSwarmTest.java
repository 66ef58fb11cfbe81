package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.bootstrap.inventory.InventoryText;
import skep.common.UserDirectories;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.Arguments;
import skep.shell.context.Contexts;

/// Which saved swarm and settings a bootstrap command uses. The hosts are closed loopback ports.
class SavedSwarmTest {
  @TempDir Path home;

  private final Map<String, String> environment = new HashMap<>();
  private Contexts contexts;
  private Path jar;

  @BeforeEach
  void saveOneSwarm() throws IOException {
    environment.put("HOME", home.toString());
    contexts = new Contexts(UserDirectories.of(environment));
    jar = Files.writeString(home.resolve("skep.jar"), "PK\3\4");
    saveSwarm("skep", "20250101-000000");
    contexts.use("skep");
  }

  private void saveSwarm(String name, String lastRun) throws IOException {
    var inventory =
        """
        cluster: %1$s
        hosts:
          - {name: %1$s-m1, address: 127.0.0.1, port: 1, role: manager}
          - {name: %1$s-n2, address: 127.0.0.1, port: 2, role: worker}
        """
            .formatted(name);
    saveContext(name, "127.0.0.1", "");
    Files.writeString(HostsOptions.saved(contexts.places(), name), inventory);
    var run = contexts.places().state().resolve("runs/" + lastRun + "-" + name);
    Files.writeString(Files.createDirectories(run).resolve("inventory.yaml"), inventory);
  }

  private void saveContext(String name, String host, String sshConfig) throws IOException {
    var manager = new Contexts.Way("ssh://root@" + host + ":1", "", "", "", sshConfig);
    contexts.write(new Contexts.Context(name, List.of(manager)));
  }

  private Run run(String contextName, String line) {
    var flags = line.startsWith("rm ") ? "" : " --jar " + jar;
    return Run.in(environment, new FakeApi().inContext(contextName), "bootstrap " + line + flags);
  }

  private Bootstrap bootstrap() {
    var context = Run.context(environment);
    var flags = Map.of("--jar", List.of(jar.toString()));
    var arguments = new Arguments(BootstrapCommands.all().getFirst(), flags, List.of());
    return Bootstrap.ofNamed(context, arguments);
  }

  @Test
  void commands_follow_the_context() throws IOException {
    saveSwarm("prod", "20240101-000000");

    for (var line : List.of("status", "apply", "reset", "add 127.0.0.1:4", "resume")) {
      assertThat(run("prod", line).out()).as(line).contains("prod-m1").doesNotContain("skep-m1");
    }
  }

  @Test
  void a_context_without_an_inventory_does_not_select_another_swarm() throws IOException {
    saveContext("other", "127.0.0.2", "");

    for (var line : List.of("apply", "reset", "add 127.0.0.1:4", "rm skep-n2")) {
      assertThat(run("other", line).exits(3).err()).contains("context other", "--swarm skep");
    }
    run("other", "resume").exits(3);
    for (var flag : List.of("--swarm skep", "--cluster skep", "--cluster=skep")) {
      assertThat(run("other", "status " + flag).out()).contains("skep-m1");
    }
  }

  @Test
  void both_names_of_the_swarms_flag_must_agree() {
    assertThat(run("prod", "status --swarm skep --cluster skep").out()).contains("skep-m1");
    assertThat(run("prod", "status --swarm prod --cluster skep").exits(2).err())
        .contains("--cluster is another name of --swarm, but their values differ");
  }

  @Test
  void a_flag_that_names_another_swarm_than_the_file_is_refused() {
    var file = " -f " + HostsOptions.saved(contexts.places(), "skep");

    for (var line : List.of("status", "check", "apply", "reset")) {
      assertThat(run("skep", line + file + " --swarm prod").exits(2).err())
          .containsOnlyOnce("--swarm names prod, but the file is of the swarm skep");
      assertThat(run("skep", line + file + " --swarm skep").err()).doesNotContain("--swarm names");
    }
  }

  private Run withStoredHost(String address, String line) throws IOException {
    saveContext("other", "127.0.0.2", "");
    var api =
        new FakeApi()
            .inContext("other")
            .on(
                "GET /skep/hosts",
                """
                {"Hosts":[{"Name":"far","NodeName":"node9","Role":"manager","SSH":{"Address":"%s","Port":1}}]}
                """
                    .formatted(address))
            .on("GET /nodes", "[]");
    return Run.in(environment, api, "bootstrap " + line + " --jar " + jar);
  }

  @Test
  void a_context_without_an_inventory_uses_the_hosts_of_its_swarm() throws IOException {
    for (var line : List.of("status", "apply", "add 127.0.0.1:4", "replace node9 127.0.0.1:4")) {
      assertThat(withStoredHost("127.0.0.2", line).out())
          .as(line)
          .contains("far")
          .doesNotContain("skep-m1");
    }
    assertThat(withStoredHost("127.0.0.2", "replace node8 127.0.0.1:4").exits(3).err())
        .contains("node9 (127.0.0.2)");
  }

  @Test
  void a_stored_address_that_looks_like_an_option_is_refused() throws IOException {
    assertThat(withStoredHost("-v", "status").exits(1).err()).contains("cannot be used");
  }

  @Test
  void a_second_context_for_the_same_hosts_selects_their_swarm() throws IOException {
    saveContext("alias", "127.0.0.1", "");

    for (var line : List.of("status", "add 127.0.0.1:4", "resume")) {
      assertThat(run("alias", line).out()).as(line).contains("skep-m1");
    }
  }

  @Test
  void resume_takes_the_last_run_or_that_of_exactly_the_named_swarm() throws IOException {
    saveSwarm("prod", "20250102-000000");
    saveSwarm("pre-prod", "20250103-000000");

    assertThat(run("skep", "resume").err()).contains("resuming 20250103-000000-pre-prod");
    assertThat(run("skep", "resume --swarm prod").err()).contains("resuming 20250102-000000-prod");
  }

  @Test
  void resume_reads_the_host_key_policy() {
    assertThat(run("skep", "resume --host-keys lax").exits(2).err()).contains("--host-keys");
  }

  @Test
  void resume_leaves_out_a_forgotten_host() throws IOException {
    try (var bootstrap = bootstrap()) {
      var inventory = bootstrap.inventory();
      new SavedSwarm(Run.context(environment), bootstrap)
          .shrinkTo(inventory.withHosts(inventory.managers()));
    }

    assertThat(run("skep", "resume").out()).contains("skep-m1").doesNotContain("skep-n2");
  }

  @Test
  void a_run_without_changes_creates_a_missing_context() throws IOException {
    contexts.remove("skep");
    try (var bootstrap = bootstrap()) {
      new SavedSwarm(Run.context(environment), bootstrap).refresh(bootstrap.inventory());
    }

    assertThat(contexts.inUse()).contains("skep");
    assertThat(contexts.read("skep").orElseThrow().managers())
        .extracting(Contexts.Way::host)
        .containsExactly("127.0.0.1");
  }

  @Test
  void the_variable_overrides_the_remembered_ssh_configuration() throws IOException {
    saveContext("skep", "127.0.0.1", home + "/deleted");
    environment.put("SKEP_SSH_CONFIG", Files.createFile(home.resolve("config")).toString());

    run("skep", "status").exits(7);
  }

  @Test
  void an_empty_ssh_config_flag_overrides_the_variable() {
    environment.put("SKEP_SSH_CONFIG", home + "/deleted");

    run("skep", "status --ssh-config ''").exits(7);
  }

  @Test
  void status_and_reset_refuse_flags_for_installing() {
    for (var command : List.of("status", "reset")) {
      assertThat(run("skep", command + " --open-firewall").exits(2).err())
          .contains("--open-firewall");
      assertThat(run("skep", command + " --runtime jre.tgz").exits(2).err()).contains("--runtime");
    }
  }

  @Test
  void a_url_selects_the_saved_host_with_its_port() {
    assertThat(run("skep", "reset --host ssh://root@127.0.0.1:2").exits(9).out())
        .contains("Resets skep-n2:");
    assertThat(run("skep", "reset --host ssh://127.0.0.1:3").exits(3).err()).contains("no host");
  }

  private List<String> keysOfApply(String key, String... words) throws IOException {
    Files.writeString(home.resolve(key), "");
    var context = Run.context(environment);
    var flags = Map.of("--identity", List.of("~/" + key));
    var arguments = new Arguments(BootstrapCommands.all().getFirst(), flags, List.of(words));
    var wanted = KnownSwarms.of(context).wanted(context, arguments);
    Files.writeString(HostsOptions.saved(contexts.places(), "skep"), InventoryText.of(wanted));
    return wanted.hosts().stream().map(host -> wanted.login(host).identity()).toList();
  }

  @Test
  void a_key_is_for_the_named_hosts_or_else_for_all_if_it_is_new() throws IOException {
    assertThat(keysOfApply("a")).containsExactly("~/a", "~/a");
    assertThat(keysOfApply("b", "ssh://127.0.0.1:2")).containsExactly("~/a", "~/b");
    assertThat(keysOfApply("a")).containsExactly("~/a", "~/b");
    assertThat(keysOfApply("c")).containsExactly("~/c", "~/c");
  }

  @Test
  void every_command_refuses_a_missing_key() {
    var lines =
        "add 127.0.0.1:4,adopt,apply,check,init 127.0.0.1:4,plan,reboot,replace skep-n2 127.0.0.1:4,reset,resume,rm skep-n2,status";
    for (var line : lines.split(",", -1)) {
      assertThat(
              Run.in(environment, new FakeApi(), "bootstrap " + line + " -i ~/no").exits(2).err())
          .endsWith("error: cannot read the key file " + home.resolve("no") + "\n");
    }
  }

  @Test
  void a_key_is_stored_with_its_absolute_path() throws IOException {
    assertThat(Run.in(environment, new FakeApi(), "bootstrap init -i pom.xml ssh://ops@m1").out())
        .contains(Path.of("pom.xml").toAbsolutePath().toString());

    Run.in(environment, new FakeApi(), "context create new -i later.pem --host ssh://m1").exits(0);
    assertThat(contexts.read("new").orElseThrow().managers().getFirst().identity())
        .isEqualTo(Path.of("later.pem").toAbsolutePath().toString());
  }
}
