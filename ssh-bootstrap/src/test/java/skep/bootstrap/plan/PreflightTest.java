package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.DockerFacts;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.Sudo;
import skep.bootstrap.host.PortScripts.Reach;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;

class PreflightTest {
  private static final Release RELEASE =
      Facts.release(
          "1", "a".repeat(64), 1, new Release.JavaRuntime("java-25", "amd64", "glibc", 1));

  private static Inventory inventory(String... hosts) {
    try {
      return HostWords.inventory("skep", List.of(hosts));
    } catch (InventoryException e) {
      throw new AssertionError(e);
    }
  }

  /// Three hosts of which one is not as it should be.
  private static List<String> faults(UnaryOperator<HostFacts> change) {
    var inventory = inventory("h1", "h2", "h3");
    var sights =
        inventory.hosts().stream()
            .map(entry -> {
              var facts = Facts.of(entry.name(), Facts.DOCKER, Facts.NO_SKEP);
              return Reports.of(
                  entry, Optional.of(entry.name().equals("h2") ? change.apply(facts) : facts));
            })
            .toList();
    return texts(Facts.faults(inventory, sights, List.of(), RELEASE, false));
  }

  @Test
  void advice_has_the_shown_names_and_a_problem_keeps_the_name_of_the_inventory() {
    var inventory = inventory("192.0.2.1", "192.0.2.2");
    var facts = List.of("hostname=web", "hostname=db sudo=none uid=1 docker.installed=no");
    var sights =
        IntStream.range(0, 2)
            .mapToObj(i ->
                Reports.of(inventory.hosts().get(i), Optional.of(Reports.facts(facts.get(i))))
                    .withShownName(i == 0 ? "web" : "db"))
            .toList();
    var closed =
        new PortTry("m1", "n2", PortTry.Purpose.SWARM, 2377, true, Reach.SILENT, Optional.empty());

    var faults = Facts.faults(inventory, sights, List.of(closed), RELEASE, false);

    assertThat(faults)
        .extracting(HostProblem::host)
        .contains("m1", "n2")
        .isSubsetOf("m1", "n2", "");
    assertThat(faults)
        .allSatisfy(
            fault -> assertThat(fault.text() + " " + fault.fix()).doesNotContain("m1", "n2"));
    assertThat(String.join("\n", texts(faults)))
        .contains("fix on db: log in", "-> db tcp/2377", "has no Docker Engine");
  }

  private static List<String> texts(List<HostProblem> faults) {
    return faults.stream()
        .map(fault ->
            "%s%s: %s | %s"
                .formatted(
                    switch (fault.grade()) {
                      case PROBLEM -> "X ";
                      case AWAY -> "- ";
                      case UNCHECKED -> "? ";
                      case NOTE -> "i ";
                    },
                    fault.host(),
                    fault.text(),
                    fault.fix()))
        .toList();
  }

  private static HostFacts with(
      HostFacts facts,
      HostFacts.Login login,
      HostFacts.Resources resources,
      Duration clock,
      DockerFacts docker) {
    return new HostFacts(
        facts.isComplete(),
        facts.platform(),
        resources,
        clock,
        login,
        docker,
        facts.skep(),
        facts.features(),
        facts.addresses(),
        facts.listeners());
  }

  private static HostFacts docker(HostFacts facts, DockerFacts docker) {
    return with(facts, facts.login(), facts.resources(), facts.clockOffset(), docker);
  }

  @Test
  void hosts_that_are_well_have_no_faults() {
    assertThat(faults(facts -> facts)).isEmpty();
  }

  @Test
  void docker_that_is_missing_in_swarm_mode_or_old_is_a_problem() {
    assertThat(
            faults(facts ->
                docker(facts, new DockerFacts(false, "", "", List.of(), false, "", List.of()))))
        .singleElement()
        .asString()
        .startsWith("X h2: has no Docker Engine | set `docker: {install: if-missing}`")
        .contains("apt-get -y -q install");
    assertThat(
            faults(facts ->
                docker(
                    facts,
                    new DockerFacts(true, "27.5", "active", List.of(), false, "7", List.of()))))
        .containsExactly(
            "X h2: its Docker Engine is in Docker's own swarm mode | leaving swarm mode stops its tasks, and on the last manager deletes all services, secrets and configs: follow docs/start/from-swarm.md");
    assertThat(
            faults(facts ->
                docker(
                    facts,
                    new DockerFacts(true, "18.9", "inactive", List.of(), false, "7", List.of()))))
        .singleElement()
        .asString()
        .contains("18.9 is older than 20");
  }

  @Test
  void containers_of_others_are_a_note() {
    assertThat(
            faults(facts ->
                docker(
                    facts,
                    new DockerFacts(
                        true, "27.5", "inactive", List.of("c1"), false, "7", List.of()))))
        .containsExactly("i h2: runs 1 container not managed by skep: they will not be touched | ");
  }

  @Test
  void a_clock_that_is_off_is_compared_with_the_median() {
    assertThat(
            faults(facts ->
                with(
                    facts,
                    facts.login(),
                    facts.resources(),
                    Duration.ofSeconds(-41),
                    facts.docker())))
        .containsExactly(
            "X h2: clock -41 s off the median (max 5 s) | fix on h2: sudo timedatectl set-ntp"
                + " true");
  }

  @Test
  void a_full_disk_and_little_memory_are_problems() {
    var little = new HostFacts.Resources(1, Facts.GIB / 8, 1024, 1024, Facts.GIB, new TreeMap<>());

    assertThat(
            faults(
                facts -> with(facts, facts.login(), little, facts.clockOffset(), facts.docker())))
        .hasSize(3)
        .anyMatch(fault -> fault.startsWith("X h2: disk is full: 0 MiB free for /var/lib/skep"))
        .anyMatch(fault -> fault.startsWith("X h2: has 128 MiB of memory"));
  }

  @Test
  void a_disk_without_inodes_is_full_unless_it_has_no_limit() {
    var disks = Reports.facts("inodes./var/lib/docker=0 inodes./tmp= inodes./opt/skep=1000");

    assertThat(
            faults(facts ->
                with(facts, facts.login(), disks.resources(), facts.clockOffset(), facts.docker())))
        .filteredOn(fault -> fault.contains("inodes"))
        .singleElement()
        .asString()
        .startsWith("X h2: disk is full: 0 inodes free for /var/lib/docker");
  }

  @Test
  void who_cannot_become_root_is_a_problem() {
    assertThat(
            faults(facts ->
                with(
                    facts,
                    new HostFacts.Login("ops", Sudo.NONE),
                    facts.resources(),
                    facts.clockOffset(),
                    facts.docker())))
        .singleElement()
        .asString()
        .startsWith("X h2: ops is not root, and there is no sudo");
  }

  @Test
  void another_architecture_needs_a_java_of_its_own() {
    UnaryOperator<HostFacts> arm =
        facts ->
            new HostFacts(
                true,
                Facts.platform("h2", "aarch64", ""),
                facts.resources(),
                facts.clockOffset(),
                facts.login(),
                facts.docker(),
                facts.skep(),
                facts.features(),
                facts.addresses(),
                facts.listeners());

    assertThat(faults(arm))
        .containsExactly(
            "X h2: needs a Java 25 runtime for aarch64/glibc, and Temurin cannot be downloaded: none is offered | give the .tar.gz of one with --runtime FILE, or install Java 25 on h2");
  }

  @Test
  void a_port_that_is_taken_names_the_program() {
    assertThat(
            faults(facts ->
                new HostFacts(
                    true,
                    facts.platform(),
                    facts.resources(),
                    facts.clockOffset(),
                    facts.login(),
                    facts.docker(),
                    facts.skep(),
                    facts.features(),
                    facts.addresses(),
                    new TreeMap<>(Map.of(2377, "dockerd", 22, "sshd")))))
        .containsExactly(
            "X h2: port 2377 is taken by dockerd | fix on h2: stop it, see `ss -ltnp sport ="
                + " :2377`");
  }

  @Test
  void hosts_of_different_swarms_are_a_problem() {
    var files = new TreeMap<String, String>();
    var inventory = inventory("h1", "h2", "h3");
    var other = Facts.member("n", true, files).membership().orElseThrow();
    var sights =
        inventory.hosts().stream()
            .map(entry ->
                Reports.of(
                    entry,
                    Optional.of(
                        Facts.of(entry.name(), Facts.DOCKER, Facts.NO_SKEP)
                            .withMembership(
                                new skep.bootstrap.host.HostFacts.SwarmMembership(
                                    "active",
                                    entry.name(),
                                    entry.name().equals("h3") ? "two" : other.swarm(),
                                    true,
                                    "1",
                                    "",
                                    new TreeMap<>(),
                                    "",
                                    PoolSettings.DEFAULT,
                                    MemberStanding.UNKNOWN)))))
            .toList();

    assertThat(texts(Facts.faults(inventory, sights, List.of(), RELEASE, false)))
        .singleElement()
        .asString()
        .startsWith("X : the hosts are in different swarms already: swarm1, two");
  }

  @Test
  void ports_that_do_not_answer_are_one_problem_for_each_pair() {
    var inventory = inventory("h1", "h2", "h3");
    var sights = inventory.hosts().stream().map(entry -> seen(entry, Facts.NO_SKEP)).toList();
    var tries =
        List.of(
            new PortTry(
                "h3", "h2", PortTry.Purpose.RAFT, 7800, true, Reach.REFUSED, Optional.empty()),
            new PortTry(
                "h3", "h2", PortTry.Purpose.SWARM, 2377, true, Reach.REFUSED, Optional.empty()),
            new PortTry(
                "h1", "h2", PortTry.Purpose.RAFT, 7800, false, Reach.REFUSED, Optional.empty()),
            new PortTry(
                "h1", "h3", PortTry.Purpose.DATA, 40000, true, Reach.SILENT, Optional.empty()),
            new PortTry(
                "h1", "h3", PortTry.Purpose.OVERLAY, -4789, true, Reach.SILENT, Optional.empty()));

    assertThat(texts(Facts.faults(inventory, sights, tries, RELEASE, false)))
        .containsExactly(
            "X h3: -> h2 tcp/7800,2377 refused by a firewall"
                + " | h2 runs neither ufw nor firewalld: allow 10.0.0.3 in your provider's firewall, or in its nftables rules",
            "X h1: -> h3 tcp/40000 (any high port) not answered: dropped by a firewall, or no route"
                + " | h3 runs neither ufw nor firewalld: allow 10.0.0.1 in your provider's firewall, or in its nftables rules",
            "i h1: -> h3 udp/4789 not answered: dropped by a firewall, or no route; overlay"
                + " networks need it | h3 runs neither ufw nor firewalld: allow 10.0.0.1 in your provider's firewall, or in its nftables rules");
  }

  @Test
  void an_even_number_of_managers_is_refused_unless_it_is_wanted() {
    var text =
        """
        hosts:
          - {address: h1, role: manager}
          - {address: h2, role: manager}
        """;
    try {
      var inventory = skep.bootstrap.inventory.InventoryReader.read("two.yaml", text, _ -> "");

      assertThat(texts(Facts.faults(inventory, List.of(), List.of(), RELEASE, false)))
          .containsExactly(
              "X : 2 managers lose their quorum with 1 down, as 1 would: the extra one only adds"
                  + " risk | make it 1 or 3 in the inventory, or use --allow-even");
      assertThat(Facts.faults(inventory, List.of(), List.of(), RELEASE, true)).isEmpty();
    } catch (InventoryException e) {
      throw new AssertionError(e);
    }
  }

  private static HostReport seen(HostEntry entry, HostFacts.SkepFacts skep) {
    var facts = Facts.of(entry.name(), Facts.DOCKER, skep);
    return Reports.of(entry, Optional.of(facts));
  }

  private static HostReport away(HostEntry entry) {
    return HostReport.unseen(entry, new HostException(Reason.UNREACHABLE, "no route", "is it up?"));
  }

  @Test
  void a_dead_host_does_not_block_the_others() {
    var inventory = inventory("h1", "h2", "h3");
    var hosts = inventory.hosts();
    var sights =
        List.of(
            seen(hosts.get(0), Facts.NO_SKEP),
            seen(hosts.get(1), Facts.NO_SKEP),
            away(hosts.get(2)));

    var faults = Facts.faults(inventory, sights, List.of(), RELEASE, false);

    assertThat(texts(faults)).containsExactly("- h3: no route | is it up?");
    assertThat(BootstrapPlan.of(inventory, sights, RELEASE).steps())
        .extracting(BootstrapStep::host)
        .contains("h1", "h2")
        .doesNotContain("h3");
  }

  @Test
  void no_swarm_is_founded_while_most_managers_are_away() {
    var inventory = inventory("h1", "h2", "h3");
    var hosts = inventory.hosts();
    var bare = List.of(seen(hosts.get(0), Facts.NO_SKEP), away(hosts.get(1)), away(hosts.get(2)));
    var member =
        List.of(
            seen(hosts.get(0), Facts.member("h1", true, new TreeMap<>())),
            away(hosts.get(1)),
            away(hosts.get(2)));

    assertThat(texts(Facts.faults(inventory, bare, List.of(), RELEASE, false)))
        .containsExactly("X h2: no route | is it up?", "X h3: no route | is it up?");
    assertThat(texts(Facts.faults(inventory, member, List.of(), RELEASE, false)))
        .containsExactly("- h2: no route | is it up?", "- h3: no route | is it up?");
  }

  @Test
  void a_run_for_one_host_is_not_blocked_by_what_others_lack() {
    var inventory = inventory("h1", "h2", "h3");
    var none = new HostFacts.DockerFacts(false, "", "", List.of(), false, "", List.of());
    var sights =
        inventory.hosts().stream()
            .map(entry ->
                Reports.of(entry, Optional.of(Facts.of(entry.name(), none, Facts.NO_SKEP))))
            .toList();

    assertThat(
            Preflight.faults(inventory, sights, List.of(), RELEASE, false, java.util.Set.of("h3")))
        .extracting(HostProblem::host)
        .containsExactly("h3");
  }

  @Test
  void hosts_that_cannot_be_inspected_are_a_row_each_and_do_not_hide_the_others() {
    var inventory = inventory("h1", "h2", "h3");
    var troubles =
        List.of(
            new HostException(Reason.UNREACHABLE, "cannot connect to h1:22: no route", "is it up?"),
            new HostException(Reason.KEY_CHANGED, "its key is NOT the one that is stored", "-R h2"),
            new HostException(Reason.AUTHENTICATION, "sudo refused ops", "see `sudo -v`"));
    var sights = new java.util.ArrayList<HostReport>();
    for (int i = 0; i < troubles.size(); i++) {
      sights.add(HostReport.unseen(inventory.hosts().get(i), troubles.get(i)));
    }

    assertThat(texts(Facts.faults(inventory, sights, List.of(), RELEASE, false)))
        .containsExactly(
            "- h1: cannot connect to h1:22: no route | is it up?",
            "X h2: its key is NOT the one that is stored | -R h2",
            "X h3: sudo refused ops | see `sudo -v`");
  }

  private static List<String> steps(String facts) {
    var inventory = inventory("h1");
    var report = Reports.of(inventory.hosts().getFirst(), Optional.of(Reports.facts(facts)));
    return BootstrapPlan.of(inventory, List.of(report), RELEASE).steps().stream()
        .map(BootstrapPlan.BootstrapStep::title)
        .toList();
  }

  @Test
  void a_running_docker_that_is_disabled_is_only_enabled() {
    assertThat(faults(facts -> facts.withDocker(Reports.facts("docker.boot=no").docker())))
        .containsExactly("i h2: does not start Docker at boot: `apply` enables it | ");
    assertThat(steps("docker.boot=no"))
        .contains("let Docker start at boot")
        .doesNotContain("start Docker");
    assertThat(steps("docker.boot=yes")).doesNotContain("let Docker start at boot");
  }

  @Test
  void a_cloud_init_that_still_runs_does_not_block() {
    assertThat(faults(facts -> facts.withPlatform(Reports.facts("busy=cloud-init").platform())))
        .singleElement()
        .asString()
        .startsWith("i h2: still runs cloud-init");
  }

  @Test
  void an_installation_says_that_it_waits_for_another_apt() {
    assertThat(steps("missing=restic busy=apt")).contains("install restic (waits for apt's lock)");
  }

  @Test
  void a_sudo_whose_password_was_not_tried_is_reported_as_unchecked() {
    var login = new HostFacts.Login("ops", HostFacts.Sudo.PASSWORD);

    assertThat(faults(facts -> facts.withLogin(login))).isEmpty();
    assertThat(faults(facts -> facts.withLogin(login).withIsComplete(false)))
        .singleElement()
        .asString()
        .startsWith("? h2: was not checked as root: sudo rights, Docker")
        .endsWith("--password-stdin");
  }

  @ParameterizedTest
  @CsvSource({"h1, -600", "h1, 600", "h2, -600", "h2, 600"})
  void this_machine_decides_between_two_clocks_also_when_a_host_is_added(
      String wrong, int seconds) {
    var inventory = inventory("h1", "h2");
    var sights = new ArrayList<HostReport>();
    for (var host : inventory.hosts()) {
      var offset = Duration.ofSeconds(host.name().equals(wrong) ? seconds : 0);
      var facts = Facts.of(host.name(), Facts.DOCKER, Facts.NO_SKEP).withClockOffset(offset);
      sights.add(Reports.of(host, Optional.of(facts)));
    }

    for (var chosen : List.of(Set.of("h1", "h2"), Set.of("h2"))) {
      assertThat(texts(Preflight.faults(inventory, sights, List.of(), RELEASE, false, chosen)))
          .singleElement()
          .asString()
          .startsWith("X %s: clock %d s".formatted(wrong, seconds));
    }
  }
}
