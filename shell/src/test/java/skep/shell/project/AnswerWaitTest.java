package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.UserError;
import skep.core.urls.ProbeReply;
import skep.core.urls.WebPorts.Expectation;
import skep.shell.FakePacer;
import skep.shell.project.AnswerWait.ProbeTarget;

final class AnswerWaitTest {

  /// @param replies in turn; the last one is repeated
  private static ProbeTarget target(Expectation expected, String replies) {
    var left = new ArrayDeque<>(Stream.of(replies.split(" +")).map(AnswerWaitTest::reply).toList());
    return new ProbeTarget(
        "web",
        "http://shop.test",
        80,
        expected,
        _ -> left.size() > 1 ? left.remove() : left.element());
  }

  private static ProbeReply reply(String word) {
    return switch (word) {
      case "refused" -> new ProbeReply.NoConnection("nothing listens");
      case "other" -> new ProbeReply.NotHttp();
      case "closed" -> new ProbeReply.Closed();
      case "silent" -> new ProbeReply.Silent();
      default -> new ProbeReply.Status(Integer.parseInt(word), false);
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ROUTE    | refused closed silent 502 404 | -       | url
          STANDARD | refused 503 closed 200        | -       | url
          STANDARD | 500                           | 200     | it answers with status 500
          UNKNOWN  | refused                       | -       | nothing listens
          ROUTE    | closed                        | -       | it closes the connection without a response
          ROUTE    | other                         | -       | its response is not HTTP
          STANDARD | silent                        | -       | it accepts a connection and does not respond
          LIKELY   | silent                        | -       | no url
          UNKNOWN  | refused other                 | -       | no url
          STANDARD | closed                        | -       | no url
          STANDARD | refused                       | 200     | no url
          STANDARD | refused                       | 502     | nothing listens
          LIKELY   | refused                       | other   | nothing listens
          UNKNOWN  | refused                       | other   | no url
          UNKNOWN  | refused                       | refused | nothing listens
          """)
  void only_a_web_server_that_does_not_work_is_a_failure(
      Expectation expected, String replies, String sibling, String outcome) {
    var wait =
        new AnswerWait(new FakePacer(Instant.EPOCH), Duration.ofMinutes(2), _ -> {}, () -> false);
    var siblings =
        sibling.equals("-")
            ? List.<ProbeTarget>of()
            : List.of(target(Expectation.UNKNOWN, sibling));
    String result;
    try {
      result = wait.await(target(expected, replies), siblings).isGood() ? "url" : "no url";
    } catch (UserError e) {
      result =
          String.valueOf(e.getMessage())
              .replace("web runs, but http://shop.test does not work after 2m0s: ", "");
    }
    assertThat(result).isEqualTo(outcome);
  }
}
