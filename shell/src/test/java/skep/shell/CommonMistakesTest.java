package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.shell.dispatch.Shell;
import skep.shell.flags.TimeFlag;

/// What new users type is accepted, or answered with the right words.
final class CommonMistakesTest {
  private static final String SERVICE =
      """
      {"ID":"%1$s","Spec":{"Name":"shop_%1$s","Labels":{"com.docker.stack.namespace":"shop"},
       "TaskTemplate":{"ContainerSpec":{"Image":"x"}}}}
      """;

  private final FakeApi api =
      new FakeApi()
          .refuse("GET /services/shop", 404, "service shop not found")
          .on("GET /services", "[" + SERVICE.formatted("db") + "," + SERVICE.formatted("web") + "]")
          .on("GET /skep/status", ModelJson.write(Views.status(3)))
          .on("GET /nodes", "[]")
          .on("GET /tasks", "[]");

  @Test
  void ps_and_why_take_a_stack() {
    Run.of(api, "ps shop").exits(0);
    assertThat(api.calls).filteredOn(call -> call.startsWith("GET /tasks")).hasSize(2);

    assertThat(Run.of(api, "why shop").exits(0).out()).contains("shop_db", "shop_web");
  }

  @Test
  void a_misspelt_stack_gets_the_nearest_name() {
    api.on("POST /skep/stacks/shpo", "{}");

    Run.of(api, "stack rm shpo")
        .exits(0)
        .complains("Nothing found in stack: shpo\nhint:  did you mean shop?\n");
  }

  @Test
  void a_refusal_has_no_rpc_prefix() {
    api.refuse("DELETE /secrets/pw", 400, "rpc error: code = InvalidArgument desc = pw is in use");

    Run.of(api, "secret rm pw").complains("Error response from daemon: pw is in use\n");
  }

  @Test
  void a_route_without_its_scheme_gets_it_named() {
    assertThat(Run.of(api, "service create -p b.lan:8080 nginx").exits(2).err())
        .contains("write b.lan:8080/https");
  }

  @Test
  void times_may_be_days_or_weeks_ago() {
    var now = Instant.parse("2026-01-15T12:00:00Z");

    assertThat(TimeFlag.parse("1d", now, ZoneOffset.UTC)).isEqualTo("2026-01-14T12:00:00Z");
    assertThat(TimeFlag.parse("3:00", now, ZoneOffset.UTC)).isEqualTo("2026-01-15T03:00:00Z");
    assertThat(TimeFlag.parse("23:30", now, ZoneOffset.UTC)).isEqualTo("2026-01-14T23:30:00Z");
    assertThat(TimeFlag.parse("2w", now, ZoneOffset.UTC)).isEqualTo("2026-01-01T12:00:00Z");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          service ls --context a -q            | --context a service ls -q
          ps web --context=a                   | --context=a ps web
          exec --context a web ls              | --context a exec web ls
          exec web kubectl --context a         | exec web kubectl --context a
          service create x kubectl --context a | service create x kubectl --context a
          service update --args --context web  | service update --args --context web
          service ls --context                 | service ls --context
          service --context a                  | service --context a
          """)
  void the_context_may_stand_among_the_flags_of_a_command(String typed, String meant) {
    var words = List.of(typed.split(" "));

    assertThat(ContextFlag.first(words)).containsExactly(meant.split(" "));
    assertThat(Shell.isReading(Commands.table(), words)).isFalse();
  }
}
