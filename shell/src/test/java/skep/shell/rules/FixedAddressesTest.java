package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.Task;
import skep.shell.Run;

/// What `up` and the leader make of `ipv4_address` and `ipv6_address`.
final class FixedAddressesTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  /// `web` has the keys `web`, and asks `dns`, which has the keys `dns` in its network.
  private ComposeDirectory project(String name, int subnet, String dns, String web)
      throws IOException {
    return ComposeDirectory.create(directory.toRealPath(), name)
        .compose(
            """
            services:
              dns: {<<: *base, networks: {default: {%s}}}
              web: {<<: *base, %s}
            networks:
              default: {ipam: {config: [{subnet: 172.29.%d.0/24}, {subnet: "fd00:%3$d::/64"}]}}
            """
                .formatted(dns, web, subnet));
  }

  private static Run in(ComposeDirectory project, String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", project.path().toString()), line);
  }

  private static String addressesOf(String service) {
    var path = ApiPath.of("tasks").filter("service", service).filter("desired-state", "running");
    return ModelJson.readList(Task.class, swarm.client().get(path.toString()).body()).stream()
        .filter(task -> task.state() == Task.TaskState.RUNNING)
        .flatMap(task -> task.networks().getFirst().addresses().stream())
        .toList()
        .toString();
  }

  @ParameterizedTest
  @CsvSource({"first, 1, 2", "top, 2, 254"})
  void a_service_that_starts_later_gets_its_address(String name, int subnet, int host)
      throws IOException {
    var address = "172.29.%d.%d".formatted(subnet, host);
    var keys = "ipv4_address: %s, ipv6_address: 'fd00:%d:0::2'".formatted(address, subnet);
    var project = project(name, subnet, keys, "dns: " + address);
    assertThat(in(project, "up").exits(1).err()).contains("only in place");

    in(project, "up --in-place web").exits(0);
    assertThat(in(project, "up").exits(0).err()).doesNotContain("no effect");

    assertThat(addressesOf(name + "_dns"))
        .contains(address + "/24", "fd00:%d::2/64".formatted(subnet));
    assertThat(in(project, "up").exits(0).out()).contains("up to date");
    assertThat(in(project, "scale dns=2").err()).contains("has one replica");
    in(project, "restart dns").exits(0);
    assertThat(addressesOf(name + "_dns")).contains(address + "/24");
  }

  @Test
  void an_address_changes_only_to_a_free_one() throws IOException {
    in(project("moves", 3, "", "init: true"), "up --in-place web").exits(0);
    var web = swarm.container("moves_web");

    for (var taken : Map.of("2", "moves_web", "254", "node node1").entrySet()) {
      var project = project("moves", 3, "ipv4_address: 172.29.3." + taken.getKey(), "init: true");
      assertThat(in(project, "up").exits(1).err())
          .contains("belongs to " + taken.getValue(), "skep down");
    }
    for (var address : new String[] {"172.29.3.50", "172.29.3.51"}) {
      in(project("moves", 3, "ipv4_address: " + address, "init: true"), "up").exits(0);
      assertThat(addressesOf("moves_dns")).contains(address + "/24");
      assertThat(swarm.skep("service inspect moves_dns").out())
          .containsOnlyOnce("\"Addr\"")
          .contains(address + "/24");
    }
    assertThat(swarm.container("moves_web")).isSameAs(web);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          networks: {default: {ipv4_address: 172.29.5.9}}           | is outside network bad_default
          networks: {default: {ipv4_address: 172.29.4.1}}           | is the gateway
          networks: {default: {ipv4_address: 172.29.4.9}}           | is the fixed address of bad_dns
          networks: {default: {ipv6_address: 172.29.4.8}}           | is not an IPv6 address
          networks: {default: {ipv4_address: 172.29.4.8}}, scale: 2 | has one replica
          """)
  void a_wrong_address_changes_nothing(String web, String cause) throws IOException {
    var project = project("bad", 4, "ipv4_address: 172.29.4.9", web);

    assertThat(in(project, "up --in-place").exits(1).err()).contains(cause, "nothing was changed");
    assertThat(swarm.skep("network ls").out()).doesNotContain("bad_default");
  }

  @Test
  void a_movable_project_is_only_warned() throws IOException {
    var project = project("roams", 6, "ipv4_address: 172.29.6.99", "init: true");

    assertThat(in(project, "up").exits(0).err()).contains("ipv4_address: has no effect");
    assertThat(addressesOf("roams_dns")).doesNotContain("172.29.6.99");
  }
}
