package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Operator.End;
import skep.shell.Operator.Screen;

class OperatorTest {
  @Test
  void follows_status_to_a_healthy_project(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"), "name: shop\nservices: {web: {image: web}}");
    var environment = Map.of("PWD", directory.toString(), "HOME", "/nowhere");
    try (var swarm = new VirtualSwarm()) {
      swarm.skep(environment, "up --pull never").exits(0);
      swarm.skep(environment, "stop web").exits(0);

      var visit = Operator.of(swarm, environment).attend("status");

      assertThat(visit.end()).as(visit.toString()).isEqualTo(End.HEALTHY);
      assertThat(visit.obeyed()).containsExactly("start shop_web");
      assertThat(swarm.running("shop_web")).hasSize(1);
    }
  }

  @Test
  void tells_the_ends_apart() {
    assertThat(endOf("rollback -p shop")).isEqualTo(End.CIRCLE);
    assertThat(endOf("unknown")).isEqualTo(End.REFUSED);
    assertThat(endOf("service logs shop_web")).isEqualTo(End.ONLY_READS);
    assertThat(endOf("node wait n2")).isEqualTo(End.NEEDS_PERSON);
    assertThat(endOf("swarm update --webhook URL")).isEqualTo(End.NEEDS_PERSON);
    assertThat(endOf("bootstrap replace n2 USER@HOST")).isEqualTo(End.NEEDS_PERSON);
  }

  @Test
  void a_command_in_a_sentence_is_advice_only_if_it_is_said_to_start_it() {
    var text = "`skep start db` starts it\n`skep bootstrap replace n2 n4` starts its members empty";

    var advice = new Operator(advising("")).advice(new Screen("why db", 0, text));

    assertThat(advice).containsExactly("start db");
  }

  @Test
  void agrees_to_questions() {
    assertThat(Operator.answer("Go on? [y/N] ")).isEqualTo("y");
    assertThat(Operator.answer("Type the name of the volume (data) to go on: ")).isEqualTo("data");
    assertThat(Operator.answer("Type \"delete\" to go on: ")).isEqualTo("delete");
    assertThat(Operator.answer("Username: ")).isEmpty();
  }

  private static End endOf(String advice) {
    return new Operator(advising(advice)).attend("status").end();
  }

  private static Operator.Terminal advising(String advice) {
    UnaryOperator<String> status =
        "shop: 1 failing\n  health  FAILING  x\n    $ skep %s\n"::formatted;
    return new Operator.Terminal() {
      @Override
      public Screen type(String line) {
        return line.equals("status")
            ? new Screen(line, 1, status.apply(advice))
            : new Screen(line, line.equals("unknown") ? 2 : 0, "");
      }

      @Override
      public void pause(Duration length) {}
    };
  }
}
