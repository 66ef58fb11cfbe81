package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Network;
import skep.bootstrap.inventory.InventoryReader;
import skep.bootstrap.inventory.InventoryText;
import skep.bootstrap.inventory.PoolSettings;

class AddressChoiceTest {
  private static final HostReport BEHIND_NAT = host("a", "192.0.2.1", "10.0.0.1");

  /// @param own addresses, each on an interface of its own
  private static HostReport host(String name, String ssh, String own) {
    var facts = new StringBuilder("address.docker0=172.17.0.1 address.sk-4097=10.0.1.1");
    var addresses = own.split(" ", -1);
    for (int i = 0; i < addresses.length; i++) {
      facts.append(" address.eth%d=%s".formatted(i, addresses[i]));
    }
    return Reports.of(name, ssh, Reports.facts(facts.toString()));
  }

  private static HostReport member(String address) {
    return BEHIND_NAT.withFacts(
        Optional.of(Reports.member(BEHIND_NAT.facts().orElseThrow(), address)));
  }

  /// @param reachable pattern of the addresses that respond
  private static String chosen(String reachable, HostReport... reports) {
    var choice = new AddressChoice(Network.DEFAULT, List.of(reports), Map.of("b", "192.0.2.2"));
    var reached =
        choice.candidates().stream()
            .filter(one -> one.address().matches(reachable))
            .collect(Collectors.toSet());
    return String.join(" ", choice.among(reached).orElseGet(choice::fallbacks).values());
  }

  @ParameterizedTest
  @CsvSource({
    "one cloud network, 192.0.2.2, 10.0.0.2, .*, 10.0.0.1 10.0.0.2",
    "two clouds, 192.0.2.2, 10.0.0.2, 192.*, 192.0.2.1 192.0.2.2",
    "no evidence, 192.0.2.2, 10.0.0.2, none, 192.0.2.1 192.0.2.2",
    "never a mix, 192.0.2.2, 10.0.0.2, 10.0.0.1|192.*, 192.0.2.1 192.0.2.2",
    "peer is only public, 192.0.2.2, 192.0.2.2, .*, 192.0.2.1 192.0.2.2",
    "peer has both, 192.0.2.2, 192.0.2.2 10.0.0.2, .*, 10.0.0.1 10.0.0.2",
    "second interface, b.test, 10.19.0.5 10.0.0.2, 10.0.*, 10.0.0.1 10.0.0.2",
    "name in another cloud, b.test, 10.0.0.2, 192.*, 192.0.2.1 192.0.2.2"
  })
  void a_host_behind_nat_and_its_peer(
      String title, String ssh, String own, String reachable, String expected) {
    assertThat(chosen(reachable, BEHIND_NAT, host("b", ssh, own))).as(title).isEqualTo(expected);
  }

  /// As a DigitalOcean droplet: the public and the anchor address on eth0, private networks after
  /// it.
  private static HostReport droplet(int number, String ssh, String... privates) {
    var facts =
        new StringBuilder(
            "uplink=eth0 address.eth0=192.0.2.%d address.eth0=10.19.0.%d"
                .formatted(number, 4 + number));
    for (int i = 0; i < privates.length; i++) {
      facts.append(" address.eth%d=%s".formatted(i + 1, privates[i]));
    }
    return Reports.of("d" + number, ssh, Reports.facts(facts.toString()));
  }

  private static HostReport asMember(HostReport host, String address) {
    return host.withFacts(Optional.of(Reports.member(host.facts().orElseThrow(), address)));
  }

  @ParameterizedTest
  @CsvSource({
    "a private network, .*, 10.114.0.1 10.114.0.2",
    "separate private networks, 192.*, 192.0.2.1 192.0.2.2",
    "only anchors answer, 10.19.*|192.*, 192.0.2.1 192.0.2.2",
    "no evidence, none, 192.0.2.1 192.0.2.2"
  })
  void hosts_that_own_their_public_addresses(String title, String reachable, String expected) {
    var first = droplet(1, "192.0.2.1", "10.114.0.1");
    var second = droplet(2, "192.0.2.2", "10.114.0.2");

    assertThat(chosen(reachable, first, second)).as(title).isEqualTo(expected);
  }

  @Test
  void a_vpn_or_private_address_that_was_given_for_ssh_is_kept() {
    assertThat(
            chosen(
                ".*",
                droplet(1, "100.101.0.1", "10.114.0.1", "100.101.0.1"),
                droplet(2, "100.101.0.2", "10.114.0.2", "100.101.0.2")))
        .isEqualTo("100.101.0.1 100.101.0.2");
    assertThat(
            chosen(
                ".*",
                droplet(1, "10.8.0.1", "10.114.0.1", "10.8.0.1"),
                droplet(2, "10.8.0.2", "10.114.0.2", "10.8.0.2")))
        .isEqualTo("10.8.0.1 10.8.0.2");
  }

  @Test
  void all_hosts_take_the_same_one_of_two_private_networks() {
    var first = droplet(1, "192.0.2.1", "10.114.0.1", "10.115.0.1");
    var second = droplet(2, "192.0.2.2", "10.115.0.2", "10.114.0.2");

    assertThat(chosen(".*", first, second)).isEqualTo("10.114.0.1 10.114.0.2");
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.1, 192.0.2.2",
    "10.114.0.1, 10.114.0.2",
    "10.115.0.1, 10.115.0.2",
    "10.19.0.5, 192.0.2.2"
  })
  void an_added_host_takes_the_network_of_the_members(String old, String added) {
    var member = asMember(droplet(1, "192.0.2.1", "10.114.0.1", "10.115.0.1"), old);

    assertThat(chosen(".*", member, droplet(2, "192.0.2.2", "10.114.0.2", "10.115.0.2")))
        .isEqualTo(added);
  }

  /// The address that a swarm of this one host advertises.
  private static String alone(HostReport host, Network network) {
    var chosen = new AddressChoice(network, List.of(host), Map.of()).fallbacks();
    var entry =
        host.entry().withAdvertise(chosen.getOrDefault(host.name(), host.entry().advertise()));
    return Addressing.of(entry, host.facts().orElseThrow(), network);
  }

  @ParameterizedTest
  @CsvSource({"alias", "192.0.2.1"})
  void a_single_host_takes_its_private_network_and_never_its_anchor(String ssh) {
    assertThat(alone(droplet(1, ssh, "10.114.0.1"), Network.DEFAULT)).isEqualTo("10.114.0.1");
    assertThat(alone(droplet(1, ssh), Network.DEFAULT)).isEqualTo("192.0.2.1");
  }

  @Test
  void a_single_host_without_a_second_network_keeps_its_ssh_address() {
    var facts = Reports.facts("address.eth0=192.0.2.1 address.lxdbr0=10.31.7.1");

    assertThat(alone(Reports.of("a", "192.0.2.1", facts), Network.DEFAULT)).isEqualTo("192.0.2.1");
    assertThat(alone(BEHIND_NAT, Network.DEFAULT)).isEqualTo("192.0.2.1");
  }

  @Test
  void the_inventory_wins() throws InventoryException {
    var host = droplet(1, "192.0.2.1", "10.114.0.1");

    assertThat(alone(host.withEntry(host.entry().withAdvertise("192.0.2.1")), Network.DEFAULT))
        .isEqualTo("192.0.2.1");
    assertThat(alone(host, inventory("cidr: 192.0.2.0/24").network())).isEqualTo("192.0.2.1");
    assertThat(alone(host, inventory("cidr: 10.0.0.0/8").network())).isEqualTo("10.114.0.1");
  }

  @ParameterizedTest
  @CsvSource({"192.0.2.1, 192.0.2.2", "10.0.0.1, 10.0.0.2"})
  void members_keep_their_address_and_new_hosts_take_the_same_kind(String old, String added) {
    var member = member(old);

    assertThat(Addressing.of(member.entry(), member.facts().orElseThrow(), Network.DEFAULT))
        .isEqualTo(old);
    assertThat(chosen(".*", member, host("b", "192.0.2.2", "10.0.0.2"))).isEqualTo(added);
  }

  private static Inventory inventory(String network) throws InventoryException {
    return InventoryReader.read(
        "x",
        "network: {" + network + "}\nhosts: [{name: a, address: 192.0.2.1, role: manager}]",
        _ -> "");
  }

  @Test
  void a_first_manager_behind_nat_listens_on_its_uplink() throws InventoryException {
    var facts = Reports.facts("address.a0=10.9.0.1 address.eth0=10.0.0.1 uplink=eth0");
    var entry = BEHIND_NAT.entry();

    assertThat(Addressing.listen(inventory(""), entry, facts)).isEqualTo("10.0.0.1");
    assertThat(Addressing.listen(inventory(""), entry.withAdvertise("10.0.0.1"), facts))
        .isEqualTo("0.0.0.0");
  }

  @Test
  void an_ipv6_only_host_is_refused_by_name() throws InventoryException {
    var host = Reports.of("a", "2001:db8::1", Reports.facts("ipv6=yes address.docker0=172.17.0.1"));

    assertThat(AddressChecks.problems(inventory(""), List.of(host)))
        .singleElement()
        .matches(problem -> problem.isBlocking() && problem.text().startsWith("is IPv6-only"));
  }

  @Test
  void the_pool_is_read_written_and_validated() throws InventoryException {
    var inventory = inventory("defaultAddrPool: 10.20.0.0/16, defaultAddrPoolMaskLength: 26");

    assertThat(inventory.network().pool()).isEqualTo(new PoolSettings(List.of("10.20.0.0/16"), 26));
    assertThat(InventoryReader.read("x", InventoryText.of(inventory), _ -> ""))
        .isEqualTo(inventory);
    assertThat(InventoryText.of(inventory(""))).doesNotContain("defaultAddrPool");
    assertThatThrownBy(() -> inventory("defaultAddrPool: [10.20.0.0]"))
        .hasMessageContaining("not an IPv4 network");
    assertThatThrownBy(() -> inventory("defaultAddrPool: 10.20.0.0/25"))
        .hasMessageContaining("no room for a /24");
  }

  @Test
  void another_pool_than_that_of_an_existing_swarm_is_reported() throws InventoryException {
    var swarm = List.of(member("10.0.0.1"));

    assertThat(AddressChecks.problems(inventory("defaultAddrPool: 10.0.0.0/8"), swarm)).isEmpty();
    assertThat(AddressChecks.problems(inventory("defaultAddrPool: 10.20.0.0/16"), swarm))
        .singleElement()
        .matches(note -> note.fix().contains("swarm update --default-addr-pool 10.20.0.0/16"));
  }
}
