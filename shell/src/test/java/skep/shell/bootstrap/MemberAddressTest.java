package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.shell.bootstrap.ClusterSwarm.Shape;

/// The name of a named member leads straight to its container.
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class MemberAddressTest {
  private static final String LABEL = "skep.cluster: pg";

  @TempDir private Path directory;
  private ClusterSwarm db;

  @AfterEach
  void close() throws IOException {
    db.close();
  }

  private List<String> ofNames() {
    var format = "{{range .Endpoint.VirtualIPs}}{{.Addr}}{{end}}";
    return Stream.of("db_pg1", "db_pg2", "db_pg3")
        .map(name ->
            db.skep("service inspect %s --format '%s'".formatted(name, format))
                .exits(0)
                .out()
                .strip())
        .toList();
  }

  private List<String> ofContainers() {
    return db.members().stream()
        .map(it -> it.task().networks().getFirst().addresses().getFirst())
        .toList();
  }

  @Test
  void a_new_member_has_the_address_of_its_name_and_keeps_it() throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    db.write(1, "idle");
    db.skep("up").exits(0);
    var addresses = ofNames();
    assertThat(ofContainers()).hasSameElementsAs(addresses);

    db.write(2, "idle");
    db.skep("up").exits(0);

    assertThat(ofNames()).isEqualTo(addresses).hasSameElementsAs(ofContainers());
  }

  @Test
  void running_members_take_over_their_virtual_addresses_with_the_next_up() throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    var apart = Pattern.compile("(pg(\\d): .*)\\*workers");
    db.write(
        1,
        "idle",
        "",
        text ->
            apart
                .matcher(text)
                .replaceAll(found ->
                    "$1{constraints: [node.hostname==node%d]}"
                        .formatted(1 + Integer.parseInt(found.group(2)))));
    db.skep("up").exits(0);
    var virtual = ofNames();
    UnaryOperator<String> rollsBack =
        text -> text.replace("deploy: {", "deploy: {update_config: {failure_action: rollback}, ");
    db.write(1, "idle", LABEL, rollsBack);
    db.skep("up").exits(0);
    db.skep("restart pg1").exits(0);
    assertThat(ofContainers()).doesNotContainAnyElementsOf(virtual);
    assertThat(db.skep("status").out()).containsPattern("(?s)GAP.*virtual addresses.*skep up");

    db.write(2, "exit 1", LABEL, rollsBack);
    assertThat(db.skep("up").exits(1).err()).contains("db_pg2 restarts once");
    assertThat(db.skep("status").out()).contains("virtual addresses");
    db.write(1, "idle");
    db.skep("up").exits(0);

    assertThat(ofNames()).isEqualTo(virtual).hasSameElementsAs(ofContainers());
    assertThat(db.skep("status").out()).doesNotContain("virtual");
    var members = db.members();
    db.skep("up").exits(0);
    assertThat(db.members()).isEqualTo(members);
    assertThat(db.violations).isEmpty();
  }

  @Test
  void a_file_may_ask_for_virtual_addresses() throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    db.write(1, "idle", LABEL, text -> text.replace("deploy: {", "deploy: {endpoint_mode: vip, "));
    db.skep("up").exits(0);
    db.skep("up").exits(0);

    assertThat(ofContainers()).doesNotContainAnyElementsOf(ofNames());
    assertThat(db.skep("status").out()).doesNotContain("virtual");
  }

  @Test
  void a_member_that_leaves_a_lost_node_shares_no_address_with_its_old_container()
      throws IOException {
    db = new ClusterSwarm(directory, Shape.NAMED, 4);
    db.skep("node drain node5").exits(0);
    db.write(1, "idle", LABEL, text -> text.replaceAll("volumes: \\[.*?], ", ""));
    db.skep("up").exits(0);
    db.skep("node activate node5").exits(0);

    db.swarm.killDaemon(2);
    db.swarm.pass(Duration.ofMinutes(2));

    assertThat(ofContainers()).hasSize(4).doesNotHaveDuplicates().containsAll(ofNames());
    assertThat(ofNames()).doesNotContain(ofContainers().getFirst());
  }
}
