package skep.lab;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Visitors who load a page, and then its style sheet and script at once. A load is broken unless
/// all three arrive with the same `VERSION_n` in them.
///
/// Half of the loads send the page's cookies with the files, and the others send none, as behind a
/// CDN. Half of them ask for the files up to 4 s after the page, as on a slow connection.
final class PageVisitors implements AutoCloseable {
  private static final int VISITORS = 6;
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(4);
  private static final Pattern VERSION = Pattern.compile("VERSION_(\\d+)");
  private static final Pattern FILE = Pattern.compile("/static/\\w+\\.[0-9a-f]{12}\\.(css|js)");

  private final Browser browser;
  private final ExecutorService visitors = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicInteger loads = new AtomicInteger();
  private final Queue<String> broken = new ConcurrentLinkedQueue<>();
  private final Set<Integer> versions = new ConcurrentSkipListSet<>();
  private volatile boolean isOver;

  PageVisitors(Browser browser) {
    this.browser = browser;
    for (int i = 0; i < VISITORS; i++) {
      visitors.execute(this::visit);
    }
  }

  /// The number in the `VERSION_n` of a successful response.
  static Optional<Integer> versionOf(Browser.Response response) {
    var version = VERSION.matcher(response.body());
    return response.status() == 200 && version.find()
        ? Optional.of(Integer.valueOf(version.group(1)))
        : Optional.empty();
  }

  /// Waits until each of the browser's nodes serves the page of this version.
  static void awaitVersion(Browser browser, int version) {
    for (var address : browser.addresses()) {
      Project.eventually(() -> {
        var page = browser.through(address).open("/");
        assertThat(versionOf(page)).as(page.outcome()).contains(version);
      });
    }
  }

  int loads() {
    return loads.get();
  }

  /// The time and the cause of each broken load.
  List<String> broken() {
    return List.copyOf(broken);
  }

  /// The versions of the pages that have arrived.
  List<Integer> versions() {
    return List.copyOf(versions);
  }

  /// Waits until `count` more loads have ended.
  void awaitMore(int count) {
    int goal = loads() + count;
    Await.within(Duration.ofMinutes(3), goal + " page loads have ended", () -> loads() >= goal);
  }

  private void visit() {
    while (!isOver) {
      Optional<String> fault;
      try {
        fault = load();
      } catch (RuntimeException | AssertionError e) {
        fault = Optional.of("the visitor has failed: " + e.getMessage());
      }
      fault.ifPresent(it -> broken.add("%tT %s".formatted(LocalTime.now(ZoneOffset.UTC), it)));
      loads.incrementAndGet();
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  /// Loads the page and its files, and returns the cause if the load is broken.
  private Optional<String> load() {
    var page = browser.open("/");
    var version = versionOf(page);
    var files = FILE.matcher(page.body()).results().map(MatchResult::group).toList();
    if (version.isEmpty() || files.size() != 2) {
      return Optional.of("the page: %s, with the files %s".formatted(page.outcome(), files));
    }
    versions.add(version.get());

    var random = ThreadLocalRandom.current();
    var cookies = random.nextBoolean() ? page.cookies() : "";
    long delay = random.nextBoolean() ? random.nextLong(LONGEST_DELAY.toMillis()) : 0;
    LockSupport.parkNanos(Duration.ofMillis(delay).toNanos());
    var responses =
        files.stream()
            .map(
                file -> supplyAsync(() -> browser.fetch(file, cookies), Thread::startVirtualThread))
            .toList();
    return responses.stream().map(CompletableFuture::join).toList().stream()
        .filter(file -> !versionOf(file).equals(version))
        .findFirst()
        .map(file ->
            "a file of version %d, after %d ms, %s cookies: %s"
                .formatted(
                    version.get(),
                    delay,
                    cookies.isEmpty() ? "without" : "with",
                    versionOf(file).map(other -> "version " + other).orElse(file.outcome())));
  }

  /// Stops the visitors, and waits for their running loads.
  @Override
  public void close() {
    isOver = true;
    visitors.close();
    System.out.printf(
        "%d of %d page loads broke; the pages had the versions %s%n",
        broken.size(), loads(), versions);
  }
}
