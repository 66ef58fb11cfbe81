package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.RolloutLabels;
import skep.model.RouteLabels;
import skep.model.UrlBaselineBuilder;
import skep.model.UrlCheck.UrlResponse;

class ProbeRequestTest {
  private static ProbeRequest request(String route, String options, String checkUrl) {
    var labels =
        new TreeMap<>(Map.of("skep.route." + route, options, RolloutLabels.CHECK_URL, checkUrl));
    return ProbeRequest.of(RouteLabels.read(labels, new TreeMap<>()).routes().getFirst(), labels);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          80                               | true     | 200 | 302 | true
          80                               | true     | 200 | 400 | false
          80                               | true     | 302 | 403 | false
          80                               | true     | 200 | 404 | false
          80                               | true     | 200 | 401 | true
          80                               | true     | 200 | 429 | true
          80,forward-auth=http://auth:9091 | true     | 200 | 403 | true
          80,forward-auth=http://auth:9091 | true     | 200 | 400 | false
          80                               | true     | 404 | 404 | true
          80                               | true     | 401 | 403 | true
          80                               | true     | 404 | 500 | false
          80                               | /healthz | 404 | 204 | true
          80                               | /healthz | 404 | 404 | false
          80                               | /healthz | 200 | 401 | false
          """)
  void a_status_is_compared_with_that_of_the_last_good_release(
      String options, String checkUrl, int before, int now, boolean isGood) {
    var baseline =
        UrlBaselineBuilder.builder()
            .build()
            .withResponse(Optional.of(new UrlResponse("/", before)));

    var reply =
        request("shop.test", options, checkUrl)
            .judged(new ProbeReply.Status(now, false), Optional.of(baseline));

    assertThat(reply.isGood()).isEqualTo(isGood);
    assertThat(reply.text())
        .isEqualTo((checkUrl.equals("true") ? "it" : checkUrl) + " answers with status " + now);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          80        | /up?deep=1   | ''
          80        | healthz      | a path such as /healthz
          80        | /a b         | a path such as /healthz
          80        | https://a/up | a path such as /healthz
          80,to=h2c | /up          | use a health check
          80,to=h2c | true         | ''
          """)
  void the_label_takes_only_a_path_that_can_be_asked(String options, String value, String fault) {
    var found =
        RolloutLabels.fault(
            Map.of("skep.route.shop.test", options, RolloutLabels.CHECK_URL, value));

    assertThat(found.isEmpty()).isEqualTo(fault.isEmpty());
    assertThat(found.orElse("")).contains(fault);
  }
}
