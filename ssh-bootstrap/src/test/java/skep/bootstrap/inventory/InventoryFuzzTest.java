package skep.bootstrap.inventory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.base.testing.Seeds;
import skep.bootstrap.inventory.Inventory.InventoryException;

/// Damaged inventories, made from the documented ones. None makes the reader hang; one that is
/// refused is refused with a line, a column and a fix in plain characters, one that is accepted
/// reads the same after it was written. `-Dskep.seed=N` runs one.
class InventoryFuzzTest {
  private static final Duration HANG = Duration.ofSeconds(Await.LIMIT_SECONDS);
  private static final int MOST_DAMAGES = 4;
  private static final int LONG = 60_000;

  /// What is put in at any place.
  private static final List<String> PIECES =
      List.of(
          "&a ",
          "*a",
          "&a [*a]",
          "&a {<<: *a}",
          "!!binary ",
          "!!js/function ",
          "? ",
          "- ",
          ": ",
          ", ",
          "{",
          "}",
          "[",
          "]",
          "\"",
          "'",
          "|\n",
          ">-\n",
          "#",
          "%YAML 9.9\n",
          "---\n",
          "...\n",
          "\t",
          "\r",
          "\n",
          "\u0000",
          "\u0007",
          "\u001b[31m",
          "\u0085",
          "\u2028",
          "\ufeff",
          "\uffff",
          "\"\\u001b[31m\"",
          "\"\\0\"",
          "\"\\ud800\"",
          "\"a\\nb\"",
          "\ud83d\udc1d",
          "~",
          "null",
          "-1",
          "0",
          "00022",
          "0x16",
          "1e9",
          "99999999999999999999",
          ".nan",
          "true",
          "2026-12-17",
          "${X}",
          "${X:-${Y}}",
          "${",
          "${X:-\u001b}",
          "-oProxyCommand=x",
          "a b",
          "../../etc",
          "@",
          "::1",
          "[fd00::1]",
          "10.0.0.0/33",
          "role: worker",
          "hosts: []",
          "labels: {a: {b: c}}",
          "`");

  private static List<String> documented() throws IOException, InventoryException {
    return List.of(
        Files.readString(Path.of("..", "docs", "hosts", "hosts.yaml")),
        InventoryText.of(HostWords.inventory("skep", List.of("root@m1", "m2:2222", "10.0.0.3"))));
  }

  @Test
  void a_damaged_inventory_is_refused_with_its_place_and_a_fix() throws Exception {
    run(Seeds.from(0, 400));
  }

  @Test
  void an_inventory_that_ends_in_an_escape_is_refused() throws Exception {
    run(LongStream.of(729_937_512));
  }

  @Tag("slow")
  @Tag("long")
  @Test
  void ten_thousand_damaged_inventories_are_refused_with_place_and_fix() throws Exception {
    run(LongStream.range(0, 10_000));
  }

  private static void run(LongStream seeds) throws IOException, InventoryException {
    var documented = documented();
    var refused = new ArrayList<Long>();
    seeds.forEach(seed -> {
      var random = new Random(seed);
      var file = damaged(documented.get(random.nextInt(documented.size())), random);
      boolean isRead =
          assertTimeoutPreemptively(HANG, () -> isRead(file, seed), "hangs, seed " + seed);
      if (!isRead) {
        refused.add(seed);
      }
    });
    assertThat(refused).as("damages that do no damage test nothing").isNotEmpty();
  }

  private static boolean isRead(byte[] file, long seed) {
    var replay = "replay: -Dskep.seed=" + seed;
    try {
      var inventory = read(file);
      assertThat(read(InventoryText.of(inventory).getBytes(UTF_8))).as(replay).isEqualTo(inventory);
      return true;
    } catch (InventoryException e) {
      for (var fault : e.faults()) {
        assertThat(fault.place()).as(replay).matches("hosts\\.yaml:\\d+:\\d+");
        assertThat(fault.fix()).as("%s: %s", replay, fault.text()).isNotBlank();
        assertThat(fault.text()).as(replay).hasSizeLessThan(600).matches("\\P{Cc}+");
      }
      return false;
    } catch (RuntimeException e) {
      throw new AssertionError(replay, e);
    }
  }

  private static Inventory read(byte[] file) throws InventoryException {
    return InventoryReader.read("hosts.yaml", file, _ -> "");
  }

  private static byte[] damaged(String text, Random random) {
    var damaged = text;
    for (int damages = 1 + random.nextInt(MOST_DAMAGES); damages > 0; damages--) {
      damaged = damage(damaged, random);
    }
    return damaged.getBytes(encoding(random));
  }

  private static Charset encoding(Random random) {
    return switch (random.nextInt(20)) {
      case 0 -> ISO_8859_1;
      case 1 -> UTF_16;
      default -> UTF_8;
    };
  }

  private static String damage(String text, Random random) {
    int from = random.nextInt(text.length() + 1);
    int to = Math.min(text.length(), from + random.nextInt(12));
    var piece = PIECES.get(random.nextInt(PIECES.size()));
    var before = text.substring(0, from);
    return switch (random.nextInt(9)) {
      case 0 -> before;
      case 1 -> before + text.substring(to);
      case 2 -> before + piece + text.substring(to);
      case 3 -> withValue(text, piece, random);
      case 4 -> withValue(text, "x".repeat(random.nextInt(LONG)), random);
      case 5 -> before + piece.repeat(random.nextInt(LONG / piece.length())) + text.substring(from);
      case 6 -> shuffled(text, random);
      case 7 -> bomb(random) + text;
      default -> before + (char) random.nextInt(Character.MAX_VALUE) + text.substring(from);
    };
  }

  /// Another value for one of the keys.
  private static String withValue(String text, String value, Random random) {
    var parts = text.split(": ", -1);
    if (parts.length < 2) {
      return value;
    }
    int chosen = 1 + random.nextInt(parts.length - 1);
    parts[chosen] = parts[chosen].replaceFirst("^[^,}\\n]*", "");
    parts[chosen] = value + parts[chosen];
    return String.join(": ", parts);
  }

  private static String shuffled(String text, Random random) {
    var lines = new ArrayList<>(text.lines().toList());
    if (random.nextBoolean()) {
      Collections.shuffle(lines, random);
    } else {
      lines.replaceAll(line -> " ".repeat(random.nextInt(3)) + line);
    }
    return String.join("\n", lines);
  }

  /// A few lines that are a billion values once every alias is followed.
  private static String bomb(Random random) {
    var text = new StringBuilder("l0: &l0 [x, x]\n");
    for (int level = 1; level < 5 + random.nextInt(40); level++) {
      var alias = "*l" + (level - 1);
      text.append(
          "l%d: &l%d [%s]\n"
              .formatted(level, level, String.join(", ", Collections.nCopies(9, alias))));
    }
    return text.toString();
  }
}
