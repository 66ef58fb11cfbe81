package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Commands;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Option.FlagUse;

/// A switch with `=false` is either obeyed or refused.
final class NegatedFlagsTest {
  @TempDir Path directory;

  @Test
  void a_switch_that_is_never_read_cannot_be_turned_off() {
    var lines =
        Commands.table().commands().stream()
            .filter(command -> !command.followsCompose())
            .flatMap(command ->
                command.options().stream()
                    .filter(option -> option.use() == FlagUse.NEVER)
                    .map(option ->
                        "%s %s=False%s"
                            .formatted(
                                String.join(" ", command.path()),
                                option.name(),
                                " x".repeat(command.positionals().min()))))
            .toList();

    assertThat(lines)
        .contains("up --build=False", "up --wait=False")
        .allSatisfy(line ->
            assertThat(Run.of(new FakeApi(), line).exits(2).err())
                .contains("cannot be turned off"));
  }

  @Test
  void compose_ignores_only_switches_that_are_off_by_default() {
    assertThat(Commands.table().commands())
        .filteredOn(
            it -> it.followsCompose() && it.path().getLast().matches("up|create|down|run|build"))
        .flatMap(Command::options)
        .filteredOn(option -> option.use() == FlagUse.NEVER)
        .map(Option::name)
        .isSubsetOf("--verbose", "--compress", "--force-rm", "--no-rm", "--no-color", "--detach");
  }

  @ParameterizedTest
  @ValueSource(strings = {"down", "compose down"})
  void down_keeps_an_orphan_on_request(String down) throws IOException {
    try (var swarm = new VirtualSwarm()) {
      var shop = ComposeDirectory.create(directory, "shop");
      swarm
          .skep(shop.compose("services: {web: {<<: *base}, old: {<<: *base}}").line("up"))
          .exits(0);
      shop.compose("services: {web: {<<: *base}}");

      swarm.skep(shop.line(down + " --dry-run=TRUE")).exits(0);
      swarm.skep(down + " -p shop --remove-orphans=false").exits(2);
      swarm.skep("service ls --format {{.Name}}").prints("shop_old\nshop_web\n");

      swarm.skep(shop.line(down + " --remove-orphans=false")).exits(0);
      swarm.skep("service ls --format {{.Name}}").prints("shop_old\n");

      swarm.skep(shop.line(down)).exits(0);
      swarm.skep("service ls -q").prints("");
    }
  }
}
