package skep.shell.service;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.service.RunTable.RunCase;
import skep.shell.service.RunTable.RunVerb;

final class RunTableTest {
  /// Each line has the states that a service is in at once, and then the steps of `skep start`,
  /// `stop` and `restart`; of `compose start` and `up --no-recreate`; of the two passes of `compose
  /// stop`; and of `compose restart`, without and with a service in place. The second pass does not
  /// ask about a service that the first has left stopped.
  @ParameterizedTest
  @CsvSource(
      delimiter = ':',
      textBlock =
          """
          ANY:                                   NOTHING ZERO REPLACE  NOTHING NOTHING  NOTHING ZERO     REPLACE RENEW
          GLOBAL:                                NOTHING REFUSE REPLACE NOTHING NOTHING NOTHING REFUSE   REPLACE RENEW
          ENDED:                                 NOTHING ZERO REPLACE  RENEW RENEW      NOTHING ZERO     REPLACE RENEW
          SCALED_DOWN NO_REPLICAS ENDED:         SCALE ZERO REFUSE     SCALE SCALE      NOTHING NOTHING  SCALE SCALE
          NO_REPLICAS ENDED:                     SCALE ZERO REFUSE     NOTHING NOTHING  NOTHING NOTHING  NOTHING NOTHING
          NO_REPLICAS ONLY_CREATED CREATED:      SCALE ZERO REFUSE     NOTHING NOTHING  NOTHING NOTHING  NOTHING NOTHING
          CREATED:                               WAKE ZERO REPLACE     RELEASE RELEASE  NOTHING ZERO     REPLACE RENEW
          ONLY_CREATED CREATED:                  WAKE ZERO REPLACE     RELEASE RELEASE  NOTHING NOTHING  REPLACE RELEASE
          KEPT:                                  NOTHING ZERO REPLACE  NOTHING NOTHING  STOP ZERO        REPLACE RESTART
          KEPT GLOBAL:                           NOTHING REFUSE REPLACE NOTHING NOTHING STOP REFUSE      REPLACE RESTART
          KEPT SOME_STOPPED:                     START ZERO REPLACE    START START      STOP ZERO        REPLACE RESTART
          KEPT SOME_STOPPED ALL_STOPPED:         START ZERO REPLACE    START START      NOTHING ZERO     REPLACE RESTART
          KEPT SOME_STOPPED ALL_STOPPED REMOVED: START ZERO REPLACE    WARN START       NOTHING ZERO     REPLACE WARN
          EXITED ENDED:                          NOTHING ZERO REPLACE  RENEW RENEW      NOTHING NOTHING  REPLACE RENEW
          EXITED ENDED GLOBAL:                   NOTHING REFUSE REPLACE RENEW RENEW     NOTHING NOTHING  REPLACE RENEW
          """)
  void each_verb_has_its_step(String states, String steps) {
    var held = Stream.of((states + " ANY").split(" ")).map(RunCase::valueOf).toList();

    assertThat(
            Stream.of(RunVerb.values())
                .map(verb -> RunTable.step(verb, held::contains).name())
                .collect(joining(" ")))
        .isEqualTo(steps.replaceAll(" +", " "));
  }

  @Test
  void a_verb_asks_only_about_the_states_that_matter_to_it() {
    var asked = new ArrayList<RunCase>();

    RunTable.step(RunVerb.SKEP_STOP, state -> asked.add(state) && state == RunCase.ANY);

    assertThat(asked).isEqualTo(List.of(RunCase.GLOBAL, RunCase.ANY));
  }
}
