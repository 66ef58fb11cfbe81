package skep.core.cron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.JobSchedule;

class CronScheduleTest {

  /// Berlin skips 02:00 to 03:00 on 2026-03-29 (01:00Z), and repeats it on 2026-10-25 (01:00Z).
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 * * *        | UTC           | 2026-01-01T03:00 | 2026-01-02T03:00 2026-01-03T03:00
          0  3 * * *       | Asia/Kolkata  | 2026-01-01T00:00 | 2026-01-01T21:30
          @weekly          | UTC           | 2026-01-01T00:00 | 2026-01-04T00:00 2026-01-11T00:00
          0 0 * * 7        | UTC           | 2026-01-01T00:00 | 2026-01-04T00:00 2026-01-11T00:00
          0 0 * * 5-7      | UTC           | 2026-01-02T00:00 | 2026-01-03T00:00 2026-01-04T00:00 2026-01-09T00:00
          0 9 * * mon-fri  | UTC           | 2026-01-02T00:00 | 2026-01-02T09:00 2026-01-05T09:00
          0 0 13 * 5       | UTC           | 2026-01-08T00:00 | 2026-01-09T00:00 2026-01-13T00:00 2026-01-16T00:00
          0 3 * * sun-thu  | UTC           | 2026-01-01T04:00 | 2026-01-04T03:00 2026-01-05T03:00
          0 3 * * SUN-Mon,fri | UTC        | 2026-01-01T04:00 | 2026-01-02T03:00 2026-01-04T03:00 2026-01-05T03:00 2026-01-09T03:00
          0 3 * * sat-sun  | UTC           | 2026-01-01T04:00 | 2026-01-03T03:00 2026-01-04T03:00 2026-01-10T03:00
          0 3 */2 * 1-5    | UTC           | 2026-01-01T04:00 | 2026-01-05T03:00 2026-01-07T03:00 2026-01-09T03:00 2026-01-13T03:00
          0 3 1-31/2 * 1-5 | UTC           | 2026-01-01T04:00 | 2026-01-02T03:00 2026-01-03T03:00 2026-01-05T03:00 2026-01-06T03:00
          0 3 1-7 * */7    | UTC           | 2026-01-01T04:00 | 2026-01-04T03:00 2026-02-01T03:00 2026-03-01T03:00
          0 3 * * */2      | UTC           | 2026-01-01T04:00 | 2026-01-03T03:00 2026-01-04T03:00 2026-01-06T03:00
          0 0 31 * *       | UTC           | 2026-01-31T00:00 | 2026-03-31T00:00 2026-05-31T00:00
          0 0 29 FEB *     | UTC           | 2026-01-01T00:00 | 2028-02-29T00:00 2032-02-29T00:00
          5,35 1-5/4 * * * | UTC           | 2026-01-01T01:10 | 2026-01-01T01:35 2026-01-01T05:05
          30 2 * * *       | Europe/Berlin | 2026-03-28T12:00 | 2026-03-29T01:00 2026-03-30T00:30
          0,30 2,3 * * *   | Europe/Berlin | 2026-03-28T12:00 | 2026-03-29T01:00 2026-03-29T01:30 2026-03-30T00:00
          30 2 * * *       | Europe/Berlin | 2026-10-24T12:00 | 2026-10-25T00:30 2026-10-26T01:30
          30 2 * * *       | Europe/Berlin | 2026-10-25T01:10 | 2026-10-26T01:30
          */30 * * * *     | Europe/Berlin | 2026-10-25T00:10 | 2026-10-25T00:30 2026-10-25T01:00 2026-10-25T01:30 2026-10-25T02:00
          @hourly          | Europe/Berlin | 2026-03-28T23:30 | 2026-03-29T00:00 2026-03-29T01:00 2026-03-29T02:00
          """)
  void next_times(String line, String zone, String after, String expected) {
    var cron = CronSchedule.parse(new JobSchedule(line, zone).cron(), zone);
    var wanted = Stream.of(expected.split(" ")).map(CronScheduleTest::utc).toList();

    assertThat(Stream.iterate(cron.next(utc(after)), cron::next).limit(wanted.size()))
        .containsExactlyElementsOf(wanted);
  }

  @ParameterizedTest
  @ValueSource(strings = {"America/New_York", "America/Santiago", "Australia/Lord_Howe"})
  void a_daily_line_fires_once_on_each_day_of_a_year(String zone) {
    var first = LocalDate.of(2026, 1, 1);
    for (var line : new String[] {"0 0 * * *", "15 2 * * *", "45 1 * * *"}) {
      var cron = CronSchedule.parse(line, zone);
      var start = first.atStartOfDay(ZoneId.of(zone)).toInstant().minus(Duration.ofMillis(1));

      assertThat(
              Stream.iterate(cron.next(start), cron::next)
                  .limit(365)
                  .map(at -> LocalDate.ofInstant(at, ZoneId.of(zone))))
          .containsExactlyElementsOf(first.datesUntil(first.plusYears(1)).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "nightly",
        "@reboot",
        "0 3 * *",
        "0 0 3 * * *",
        "60 3 * * *",
        "0 24 * * *",
        "0 3 0 * *",
        "0 3 * * 8",
        "0 0 30 2 *",
        "*/0 * * * *",
        "*/ * * * *",
        "1- * * * *",
        ", * * * *",
        "0 3 * * x\ny",
        "0 3 ? * *",
        "0 3 L * *"
      })
  void a_wrong_line_gets_one_line_with_an_example(String line) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> CronSchedule.parse(line, "UTC"))
        .withMessageMatching("invalid schedule '.*': .+; write MINUTE .*'0 3 \\* \\* \\*'.*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Berlin", "Europe/Berln", "../x"})
  void a_wrong_zone_gets_an_example(String zone) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> CronSchedule.parse("@daily", zone))
        .withMessageContaining("such as Europe/Berlin");
  }

  private static Instant utc(String time) {
    return Instant.parse(time + ":00Z");
  }
}
