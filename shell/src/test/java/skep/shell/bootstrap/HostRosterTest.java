package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.shell.bootstrap.HostRoster.HostSource.FILE;
import static skep.shell.bootstrap.HostRoster.HostSource.SAVED;
import static skep.shell.bootstrap.HostRoster.HostSource.WORDS;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;
import skep.model.HostList;
import skep.model.HostList.SshAddress;
import skep.model.HostList.StoredHost;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.bootstrap.HostRoster.ListedHost;
import skep.shell.bootstrap.HostRoster.MergedHosts;

/// Two administrators and one swarm. Host N has the address 10.0.0.N and the node `idN`.
class HostRosterTest {
  private final Map<Integer, Node> nodes = new TreeMap<>();
  private HostList list = HostList.EMPTY;
  private final List<ListedHost> first = List.of(up("m1", 1), up("m2", 2), up("n3", 3));

  @BeforeEach
  void found() {
    node(1, "manager", "");
    node(2, "manager", "");
    node(
        3,
        "worker",
        "\"disk\":\"ssd\",\"skep.inventory-name\":\"n3\",\"skep.address\":\"1.2.3.4\"");
    record(first, SAVED, Set.of(), Set.of());
  }

  private void node(int number, String role, String labels) {
    nodes.put(
        number,
        ModelJson.read(
            Node.class,
            """
            {"ID":"id%1$d","Spec":{"Role":"%2$s","Availability":"active","Labels":{%3$s}},
             "Description":{"Hostname":"node%1$d"},"Status":{"State":"ready","Addr":"10.0.0.%1$d"}}
            """
                .formatted(number, role, labels)));
  }

  /// A name with `m` is listed as a manager.
  private static ListedHost host(
      String name, int number, String nodeId, Map<String, String> labels) {
    var address = "10.0.0." + number;
    var role = name.startsWith("m") ? Role.MANAGER : Role.WORKER;
    var login = new HostEntry.Login("root", 0, "/home/ann/key", "");
    return new ListedHost(
        new HostEntry(name, address, role, login, "", "", new TreeMap<>(labels)),
        new SshAddress("", address, 22, "root", ""),
        nodeId,
        "");
  }

  private static ListedHost up(String name, int number) {
    return host(name, number, "id" + number, Map.of());
  }

  private static ListedHost silent(String name, int number) {
    return host(name, number, "", Map.of());
  }

  private HostRoster roster() {
    return new HostRoster(list, List.copyOf(nodes.values()));
  }

  private void record(
      List<ListedHost> listed, HostSource source, Set<String> begun, Set<String> finished) {
    list = roster().recorded(listed, Inventory.Network.DEFAULT, source, begun, finished);
    assertThat(list.error()).isEmpty();
  }

  private MergedHosts merged(HostSource source, List<ListedHost> listed) {
    return roster().merged(listed, source, "", HostRoster::entry);
  }

  private static List<String> text(MergedHosts merged) {
    return merged.entries().stream()
        .map(host ->
            host.name() + " " + host.role() + (host.labels().isEmpty() ? "" : " " + host.labels()))
        .toList();
  }

  private void replaceThird() {
    var all = new ArrayList<>(first);
    all.add(up("n4", 4));
    node(4, "worker", "");
    nodes.remove(3);
    record(all, SAVED, Set.of(), Set.of("n4"));
    list = roster().without(silent("n3", 3));
  }

  @Test
  void a_machine_without_an_inventory_gets_all_hosts_and_no_local_path() {
    var merged = merged(SAVED, List.of());

    assertThat(text(merged)).containsExactly("m1 MANAGER", "m2 MANAGER", "n3 WORKER {disk=ssd}");
    assertThat(merged.hosts().getLast().nodeName()).isEqualTo("node3");
    assertThat(merged.notes()).isEmpty();
    assertThat(ModelJson.write(list)).doesNotContain("/home/ann");
  }

  @Test
  void a_second_run_in_any_order_writes_nothing() {
    var before = list;
    record(first.reversed(), SAVED, Set.of(), Set.of("m1", "m2", "n3"));
    record(first.subList(0, 1), FILE, Set.of(), Set.of());

    assertThat(list).isEqualTo(before);
  }

  @Test
  void no_kind_of_stale_inventory_brings_a_removed_host_back() {
    replaceThird();
    for (var source : List.of(SAVED, WORDS, FILE)) {
      // It may be dead, or back and still believe that it is a member.
      for (var third : List.of(silent("n3", 3), up("n3", 3))) {
        var stale = List.of(up("m1", 1), up("m2", 2), third);
        var merged = merged(source, stale);
        assertThat(text(merged)).containsExactly("m1 MANAGER", "m2 MANAGER", "n4 WORKER");
        assertThat(String.join("\n", merged.notes()))
            .contains("10.0.0.3 is no longer a host", "also has the host ");

        record(stale, source, Set.of(), Set.of());
        assertThat(list.hosts()).extracting(StoredHost::name).containsExactly("m1", "m2", "n4");
      }
    }
  }

  @Test
  void a_host_whose_node_was_removed_counts_only_where_the_operator_names_it() {
    nodes.remove(3);
    var listed = List.of(up("m1", 1), up("m2", 2), silent("n3", 3));

    assertThat(text(merged(SAVED, List.of()))).containsExactly("m1 MANAGER", "m2 MANAGER");
    assertThat(merged(WORDS, listed.subList(0, 2)).notes()).isEmpty();
    assertThat(merged(SAVED, listed).hosts()).hasSize(2);
    assertThat(merged(SAVED, listed).notes())
        .singleElement()
        .asString()
        .contains("no longer a host");

    assertThat(merged(FILE, listed).hosts()).hasSize(3);
    assertThat(merged(WORDS, listed).hosts()).hasSize(3);
    for (var word : List.of("n3", "node3", "id3", "10.0.0.3")) {
      assertThat(roster().merged(List.of(), SAVED, word, HostRoster::entry).hosts()).hasSize(3);
    }
  }

  @Test
  void a_host_that_was_reset_or_has_joined_again_by_hand_still_counts() {
    record(first, SAVED, Set.of("m2"), Set.of());
    nodes.remove(2);
    nodes.computeIfPresent(3, (_, node) -> node.withId("other"));

    assertThat(merged(SAVED, List.of()).hosts()).hasSize(3);
  }

  @Test
  void a_removed_host_can_be_added_again() {
    replaceThird();
    record(List.of(silent("n5", 3)), SAVED, Set.of("n5"), Set.of());

    assertThat(list.removed()).isEmpty();
    assertThat(text(merged(SAVED, first))).contains("n5 WORKER").hasSize(4);
  }

  @Test
  void present_roles_count_and_a_file_does_not_undo_a_demotion() {
    node(2, "worker", "");
    node(3, "manager", "");
    for (int run = 0; run < 2; run++) {
      for (var source : List.of(SAVED, FILE)) {
        var merged = merged(source, first);
        assertThat(text(merged)).containsExactly("m1 MANAGER", "m2 WORKER", "n3 MANAGER");
        assertThat(merged.notes())
            .hasSize(2)
            .first()
            .asString()
            .contains("(10.0.0.2) is a worker now");
      }
      record(first, SAVED, Set.of(), Set.of());
    }
  }

  @Test
  void only_a_file_promotes_labels_and_renames() {
    var edited = List.of(up("m1", 1), up("m2", 2), host("m3", 3, "id3", Map.of("disk", "nvme")));

    assertThat(text(merged(FILE, edited))).contains("m3 MANAGER {disk=nvme}");
    assertThat(text(merged(SAVED, edited))).contains("n3 WORKER {disk=ssd}");
  }

  @Test
  void a_new_host_of_a_file_does_not_take_the_record_of_a_working_one_with_its_name() {
    var edited = List.of(up("m1", 1), up("m2", 2), silent("n3", 9));

    assertThat(merged(FILE, edited).entries())
        .extracting(host -> host.name() + " " + host.address())
        .contains("n3 10.0.0.9", "n3-2 10.0.0.3");
  }

  @Test
  void the_stored_address_changes_by_a_file_or_an_addition_but_not_by_a_tunnel() {
    record(List.of(host("n3", 7, "id3", Map.of())), SAVED, Set.of(), Set.of());
    assertThat(list.hosts().getLast().ssh().address()).isEqualTo("10.0.0.3");

    record(List.of(host("n3", 8, "id3", Map.of())), FILE, Set.of(), Set.of());
    assertThat(list.hosts().getLast().ssh().address()).isEqualTo("10.0.0.8");

    record(List.of(host("n4", 9, "id3", Map.of())), SAVED, Set.of(), Set.of("n4"));
    assertThat(list.hosts().getLast().ssh().address()).isEqualTo("10.0.0.9");
  }

  @Test
  void an_interrupted_replacement_keeps_the_role_the_labels_and_the_old_name() {
    var successor = host("m4", 4, "", Map.of("zone", "a"));
    record(List.of(up("m1", 1), silent("m2", 2), successor), SAVED, Set.of("m4"), Set.of());
    nodes.remove(2);
    node(4, "worker", ""); // joined, but neither promoted nor labelled

    var merged = roster().merged(List.of(), SAVED, "node2", HostRoster::entry);
    assertThat(text(merged)).contains("m4 MANAGER {zone=a}");
    var old = merged.hosts().get(1);
    assertThat(List.of(old.nodeName(), old.nodeId())).containsExactly("node2", "id2");
    assertThat(old.node()).isEmpty();

    record(List.of(up("m4", 4)), SAVED, Set.of(), Set.of("m4"));
    assertThat(list.hosts()).noneMatch(StoredHost::pending);
  }

  @Test
  void a_swarm_without_a_list_still_gives_the_roles_and_names_of_dead_hosts() {
    list = HostList.EMPTY;
    node(2, "worker", "");

    var merged = merged(SAVED, List.of(up("m1", 1), silent("m2", 2), silent("n7", 7)));
    assertThat(text(merged)).containsExactly("m1 MANAGER", "m2 WORKER", "n7 WORKER");
    assertThat(merged.hosts().get(1).nodeName()).isEqualTo("node2");
  }

  @Test
  void a_label_that_an_inventory_would_expand_is_not_inherited() {
    node(3, "worker", "\"a\":\"${HOME}\",\"b\":\"x\\ny\",\"c\":\"$5\"");

    assertThat(text(merged(SAVED, first))).contains("n3 WORKER {c=$5}");
  }

  @Test
  void stored_logins_follow_the_operator() {
    var hosts = new ArrayList<StoredHost>();
    for (var host : list.hosts()) {
      var user = host.name().equals("n3") ? "ubuntu" : "ann";
      var ssh =
          new SshAddress("alias-" + host.name(), host.ssh().address(), 22, user, "ann@gate:22");
      hosts.add(
          new StoredHost(
              host.name(), ssh, "", "", "", "", host.role(), host.labels(), false, false));
    }
    OwnLogins.SshResolver config =
        (word, login) ->
            new SshAddress(
                "", word.replace("alias-m2", "10.0.0.2"), 22, login.user(), login.jump());
    var stored = list.withHosts(hosts, List.of());

    var bob = new HostEntry.Login("bob", 0, "/bob/key", "bob@gate");
    var logins = new OwnLogins(config, stored, List.of(first.getFirst().entry().withLogin(bob)));
    assertThat(hosts.stream().map(logins::entry).map(host -> host.address() + " " + host.login()))
        .containsExactly(
            "10.0.0.1 " + new HostEntry.Login("bob", 22, "/bob/key", "bob@gate"),
            "alias-m2 " + new HostEntry.Login("bob", 22, "/bob/key", "bob@gate"),
            "10.0.0.3 " + new HostEntry.Login("ubuntu", 22, "/bob/key", "bob@gate"));
    assertThat(new OwnLogins(config, stored, List.of()).entry(hosts.getFirst()).login())
        .isEqualTo(new HostEntry.Login("ann", 22, "", "ann@gate:22"));
  }
}
