package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.client.RouteInfo;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ModelJson;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.Table;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.resources.RouteResource;

/// The view `:route`: host names with what is wrong with them and their certificates.
final class RouteScreenTest {
  private static final List<RouteInfo> ROUTES =
      ModelJson.readList(
          RouteInfo.class,
          """
          [{"Route":"app.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
            "Tls":"auto","State":"serving","RequestsPerSecond":1240.5,"P95Millis":50,
            "Options":["sticky"],
            "Tasks":[{"TaskID":"t-web-1","Task":"web.1","Node":"m1","Address":"192.0.2.11:40001"}]},
           {"Route":"app.example.com/api","ServiceID":"s-api","Service":"api","TargetPort":8080,
            "Tls":"auto","State":"serving","RequestsPerSecond":80,"ErrorsPerSecond":2.5,
            "P95Millis":500,
            "Tasks":[{"TaskID":"t-api-1","Task":"api.1","Node":"m1","Address":"192.0.2.11:40002"}],
            "Nodes":[{"NodeID":"m2","Node":"m2","Text":"another program has port 443"}]},
           {"Route":"new.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
            "Tls":"auto","State":"no certificate",
            "Notes":["certificate: the name leads to 203.0.113.9, which is no node"]},
           {"Route":"old.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
            "Tls":"auto","State":"closed","Notes":["label ipallowlist is not supported"]},
           {"Route":"wiki.lan","ServiceID":"s-db","Service":"db","TargetPort":80,"Tls":"",
            "State":"serving",
            "Tasks":[{"TaskID":"t-db-1","Task":"db.1","Node":"m3","Address":"192.0.2.13:40003"}]}]
          """);

  private static Certificate certificate(String host, long days) {
    var certificate = Certificate.of(host, SampleSwarm.NOW, host, CertificateSource.ACME);
    return days == 0
        ? certificate
        : certificate
            .withHosts(List.of(host))
            .withNotAfter(Optional.of(SampleSwarm.NOW.plus(Duration.ofDays(days))));
  }

  private static SwarmNews stored(Certificate certificate) {
    return new SwarmNews.Changed(new ObjectChange(300, SampleSwarm.NOW, false, certificate, ""));
  }

  private static DashModel shown(Size size) {
    var model =
        SampleSwarm.withNews(
            SampleSwarm.dashboard(size),
            SampleSwarm.observed(ROUTES),
            stored(certificate("app.example.com", 61)),
            stored(
                certificate("new.example.com", 0)
                    .withProblem("the name leads to 203.0.113.9, which is no node")),
            stored(certificate("old.example.com", -1)));
    for (var key : List.of(":", "r", "o", "u", "t", "e", "Enter")) {
      model = SampleSwarm.after(model, new DashEvent.Pressed(new Key(key)));
    }
    return model;
  }

  static Stream<Size> sizes() {
    return Stream.of(new Size(80, 24), new Size(120, 40), new Size(200, 60));
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void routes_are_shown_with_their_certificates(Size size) {
    Golden.check("routes-%dx%d".formatted(size.width(), size.height()), shown(size));
  }

  @Test
  void what_is_wrong_stands_out() {
    Table<RouteInfo> table = RouteResource.routes(shown(new Size(200, 60)).dashRows());

    var cells =
        Stream.of(0, 1, 2, 3, 4)
            .map(row -> table.cell(row, 3).text() + "|" + table.cell(row, 7).text());
    assertThat(cells)
        .containsExactly(
            "61 days|sticky",
            "61 days|m2: another program has port 443",
            "missing|no certificate; certificate: the name leads to 203.0.113.9, which is no node",
            "expired|closed; label ipallowlist is not supported",
            "http only|");
    assertThat(table.cell(2, 7).style()).isEqualTo(Style.BAD);
  }
}
