package skep.ingress.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import skep.ingress.linux.MemoryBudget.Account;
import skep.ingress.linux.MemoryBudget.Kind;

class MemoryBudgetTest {
  private final List<String> evicted = new ArrayList<>();
  private long nowNanos;
  private final MemoryBudget budget = new MemoryBudget(100, () -> nowNanos);

  private Account open(String name, Kind kind, long bytes) {
    var account = budget.open(() -> evicted.add(name));
    account.set(kind, bytes);
    while (budget.isExceeded()) {
      budget.evictSlowest();
    }
    return account;
  }

  @Test
  void the_oldest_progress_goes_first_and_a_trickle_is_not_progress() {
    var moving = open("moving", Kind.BLOCKED, 30);
    var trickling = open("trickling", Kind.BLOCKED, 30);
    open("stalled", Kind.BLOCKED, 30);
    moving.moved(MemoryBudget.PROGRESS_BYTES);
    trickling.moved(1);

    open("new", Kind.BLOCKED, 60);

    assertThat(evicted).containsExactly("trickling", "stalled");
  }

  @Test
  void a_flood_displaces_only_its_own_kind() {
    open("quiet WebSocket", Kind.STREAM, 20);
    open("download", Kind.BLOCKED, 20);

    for (int i = 0; i < 50; i++) {
      open("flood", Kind.AWAITING_REQUEST, 10);
    }

    assertThat(evicted).hasSize(44).containsOnly("flood");
  }

  @Test
  void files_are_taken_only_from_connections_that_have_stalled() {
    open("quiet WebSocket", Kind.STREAM, 1);
    open("download", Kind.BLOCKED, 1);
    open("head", Kind.AWAITING_REQUEST, 1);
    nowNanos += 2_000_000_000;
    open("newcomer", Kind.AWAITING_REQUEST, 1);

    for (int i = 0; i < 4; i++) {
      budget.evictStalled();
    }

    assertThat(evicted).containsExactly("head", "download");
  }

  @Test
  void long_pauses_go_before_any_other_kind_and_the_longest_first() {
    open("head", Kind.AWAITING_REQUEST, 1);
    open("long poll", Kind.EXCHANGE, 60);
    for (var name : List.of("first", "second", "third")) {
      open(name, Kind.BLOCKED, 10);
      nowNanos += 61_000_000_000L;
    }
    open("slow download", Kind.BLOCKED, 1);

    open("visitor", Kind.EXCHANGE, 10);
    budget.evictStalled();

    assertThat(evicted).containsExactly("first", "second");
  }

  @Test
  void the_sum_is_always_that_of_the_open_accounts() {
    var random = new Random(Long.getLong("skep.seed", 1));
    var held = new HashMap<Integer, Long>();
    var accounts = new ArrayList<Account>();
    var kinds = List.of(Kind.values());
    for (int step = 0; step < 5000; step++) {
      int next = accounts.size();
      accounts.add(budget.open(() -> held.remove(next)));
      held.put(next, 0L);
      int any = Math.max(0, next - random.nextInt(20));
      switch (random.nextInt(6)) {
        case 0 -> {
          accounts.get(any).close();
          held.remove(any);
        }
        case 1 -> accounts.get(any).moved(random.nextInt(2 * MemoryBudget.PROGRESS_BYTES));
        case 2 -> budget.evictSlowest();
        default -> {
          long bytes = random.nextInt(50);
          accounts.get(any).set(kinds.get(random.nextInt(kinds.size())), bytes);
          held.replace(any, bytes);
        }
      }
      assertThat(budget.used).isEqualTo(held.values().stream().mapToLong(each -> each).sum());
    }
  }
}
