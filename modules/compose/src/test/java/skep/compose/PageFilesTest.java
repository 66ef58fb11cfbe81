package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.spec.RoutePage;

/// `x-skep-pages` under `up` and `stack deploy`.
final class PageFilesTest {
  private static final String ROUTED =
      "{web: {image: a, deploy: {labels: {skep.route.a.test: '80'}}}, db: {image: b}}";

  private static ProjectOptions options(String services, String pages) {
    var files =
        Map.of(
            "/shop/compose.yaml",
            "services: %s\nx-skep-pages: %s\n".formatted(services, pages),
            "/shop/pages/red.html",
            "one",
            "/shop/empty.html",
            "",
            "/shop/large.html",
            "x".repeat(RoutePage.BYTES_MAX + 1));
    return ProjectOptions.of(
        new ComposeProject.Source(
            List.of("compose.yaml"),
            "/shop",
            new TreeMap<>(Map.of("THEME", "red")),
            List.of(),
            path -> Optional.ofNullable(files.get(path)).map(text -> text.getBytes(UTF_8))));
  }

  @Test
  void a_page_becomes_a_config_that_the_services_with_routes_name() throws ComposeException {
    var options = options(ROUTED, "{502: 'pages/${THEME}.html'}");

    for (var specs :
        List.of(ComposeApp.read(options, true).specs(), StackSpecs.read("shop", options))) {
      var services = specs.toValue().get("services");
      assertThat(specs.configs()).containsOnlyKeys("shop_skep-page-502");
      assertThat(specs.toValue().at("configs.shop_skep-page-502.Data").text()).isEqualTo("b25l");
      assertThat(services.at("shop_web.Labels").get("skep.page.502").text())
          .isEqualTo("shop_skep-page-502");
      assertThat(services.at("shop_db.Labels").fields()).doesNotContainKey("skep.page.502");
      assertThat(specs.warnings()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "{503: none.html},         x-skep-pages.503: none.html: there is no such file",
    "{503: empty.html},        x-skep-pages.503: empty.html: the file is empty",
    "{maintenance: large.html}, 'large.html: the page has 65537 bytes, and the limit is 64 KiB'",
    "{404: pages/red.html},    x-skep-pages.404: unknown key",
    "{503: [a]},               x-skep-pages.503",
    "page.html,                x-skep-pages"
  })
  void a_bad_page_is_refused(String pages, String fault) {
    assertThatThrownBy(() -> ComposeApp.read(options(ROUTED, pages), true))
        .isInstanceOf(ComposeException.class)
        .hasMessageContaining(fault);
  }

  @Test
  void pages_without_a_route_get_a_warning() throws ComposeException {
    var specs = ComposeApp.read(options("{db: {image: b}}", "{502: pages/red.html}"), true).specs();

    assertThat(specs.configs()).isEmpty();
    assertThat(specs.warnings()).singleElement().asString().contains("no service has a route");
  }
}
