package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UserGrantsTest {
  private static UserGrants grants(String kind, String grant) {
    List<String> one = List.of(grant);
    List<String> none = List.of();
    return new UserGrants(
        kind.equals("stack") ? one : none,
        kind.equals("host") ? one : none,
        kind.equals("image") ? one : none,
        kind.equals("port") ? one : none,
        none);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          stack | shop              | shop                           | shop2 shop_db sho
          stack | pr-*              | pr-1 pr-a_b                    | pr shop
          host  | Shop.test         | shop.test SHOP.test            | a.shop.test shop.test.evil *.test
          host  | *.shop.test       | a.shop.test *.shop.test        | shop.test a.b.shop.test ashop.test
          host  | pr-*.shop.test    | pr-1.shop.test                 | *.shop.test www.shop.test pr-1.x.shop.test
          image | nginx             | nginx docker.io/library/nginx:1 | nginx2 nginx/x evil.test/nginx
          image | nginx:1           | nginx:1                        | nginx nginx:12
          image | reg.test/shop/    | reg.test/shop/a reg.test/shop/a/b:1 | reg.test/shop reg.test/shop2/a
          image | reg.test:5000/    | reg.test:5000/a                | reg.test/a reg.test:50001/a
          image | shop/             | shop/a docker.io/shop/a        | shop shop.test/a
          image | shop*             | shop shop-web:1                | shop.evil.test/a shop/a
          image | docker.io/        | nginx shop/a                   | reg.test/a
          image | docker.io/library/ | nginx                         | shop/a
          port  | 80                | 80/tcp 80/udp                  | 81/tcp 0/tcp
          port  | 90-99/udp         | 90/udp 99/udp                  | 90/tcp 100/udp
          """)
  void matches(String kind, String grant, String granted, String refused) {
    var grants = grants(kind, grant);

    assertThat(grants.fault()).isEmpty();
    assertThat(granted.split(" ")).allMatch(name -> has(grants, kind, name));
    assertThat(refused.split(" ")).noneMatch(name -> has(grants, kind, name));
    assertThat(grants.hasStack("")).isFalse();
  }

  private static boolean has(UserGrants grants, String kind, String name) {
    return switch (kind) {
      case "stack" -> grants.hasStack(name);
      case "host" -> grants.hasHost(name);
      case "image" -> grants.hasImage(name);
      default -> grants.hasPort(Integer.parseInt(name.split("/", -1)[0]), name.split("/", -1)[1]);
    };
  }

  @ParameterizedTest
  @CsvSource({
    "stack, a*b",
    "stack, a b",
    "host, *",
    "host, a.*.test",
    "host, https://a.test",
    "image, A",
    "image, a*b*",
    "port, 0",
    "port, 70000",
    "port, 9-8",
    "port, 80/sctp"
  })
  void names_a_malformed_grant(String kind, String grant) {
    assertThat(grants(kind, grant).fault())
        .hasValueSatisfying(text -> assertThat(text).contains(kind));
  }
}
