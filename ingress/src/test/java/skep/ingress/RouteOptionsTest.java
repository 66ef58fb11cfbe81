package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.table.IngressTable.Backend;

/// Sticky cookies, fixed headers and stripped paths over real sockets.
class RouteOptionsTest extends ScriptedRouteFixture {
  private Backend web(String name) throws IOException {
    var web =
        new LoopbackWeb(it ->
            LoopbackWeb.respond(it, 200, "", "X-Task: " + name, "X-Path: " + it.getRequestURI()));
    return TcpTask.backend(name, started(web).port());
  }

  @Test
  void two_sticky_services_of_one_host_keep_a_visitor_and_its_released_cookie() throws IOException {
    serveRoutes(
        httpRoute("a", "80/http,sticky", "web", web("w1"), web("w2")),
        httpRoute("a/live", "80/http,sticky", "live", web("l1"), web("l2")));
    var jar = new TreeMap<String, String>();
    jar.put("skep-task", "skep-task=w2");
    var reached = new TreeSet<String>();

    for (int i = 0; i < 12; i++) {
      var target = i % 2 == 0 ? "/live" : "/";
      for (var line :
          head(request("GET " + target + " HTTP/1.1|Cookie: " + String.join("; ", jar.values())))) {
        var words = line.split("[ =;]", -1);
        if (words[0].equals("set-cookie:")) {
          jar.put(words[1], words[1] + "=" + words[2]);
        } else if (words[0].equals("x-task:")) {
          reached.add(words[1]);
        }
      }
    }

    assertThat(reached).hasSize(2).contains("w2");
  }

  @Test
  void a_protected_path_is_stripped_in_any_letter_case() throws IOException {
    serveRoutes(
        httpRoute("a", "80/http", "web", web("open")),
        httpRoute("a/admin", "80/http,strip,allow=127.0.0.1", "admin", web("admin")));

    assertThat(head(request("GET /ADMIN/users HTTP/1.1")))
        .contains("x-task: admin", "x-path: /users");
  }

  @Test
  void an_auth_server_sees_a_protected_path_as_the_route_spells_it() throws IOException {
    var auth =
        started(
            new LoopbackWeb(it ->
                LoopbackWeb.respond(
                    it,
                    401,
                    "",
                    "X-Seen: "
                        + "/admin/A?B"
                            .equals(it.getRequestHeaders().getFirst("X-Forwarded-Uri")))));
    var task = web("web");
    serveRoutes(
        httpRoute("a", "80/http", "web", task),
        httpRoute("a/admin", "80/http,forward-auth=http://127.0.0.1:" + auth.port(), "web", task));

    assertThat(head(request("GET /ADMIN/A?B HTTP/1.1"))).contains("x-seen: true");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "80/http",
        "80/http,allow=192.0.2.1",
        "80/http,auth=a:b",
        "80/http,max-body=1",
        "redirect=b,tls=off",
        "80,hsts"
      })
  void the_proxys_own_responses_get_the_headers_that_suit_them(String label) throws IOException {
    serveRoutes(httpRoute("a", label + ",header=X-A:b,header=Cache-Control:max-age=9", "web"));

    assertThat(head(request("POST / HTTP/1.1|Content-Length: 2")))
        .contains("x-a: b")
        .noneMatch(line -> line.contains("max-age"));
  }

  @Test
  void fixed_headers_replace_and_remove_those_of_the_task() throws IOException {
    serveRoutes(httpRoute("a", "80/http,\"header=X-Task: a, b\",header=X-Path:", "web", web("w1")));

    assertThat(head(request("GET / HTTP/1.1")))
        .filteredOn(line -> line.startsWith("x-"))
        .containsExactly("x-task: a, b");
  }
}
