package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The service `lite` keeps adding a row to the SQLite database in the volume `first`, and then to
/// the one in `second`. It notes each row that it has committed in a file of its host.
record SqliteService(DataSwarm swarm) {
  private static final String NOTES = "/var/tmp/sqlite-notes";

  /// While this file is on its host, the service does not end when it is told to stop.
  static final String HOLD = NOTES + "/hold";

  /// A power cut can tear the last line of the notes, or leave zeros in its place.
  private static final Pattern ROW = Pattern.compile("\\w{8}(-\\w{4}){3}-\\w{12}(?=\\n|$)");

  private static final String WRITE_ROWS =
      """
      trap 'while [ -e /notes/hold ]; do sleep 0.05; done; exit 0' TERM
      sql() { /usr/bin/sqlite3 -cmd '.timeout 9000' /first/db "$1" && /usr/bin/sqlite3 -cmd '.timeout 9000' /second/db "$1"; }
      sql 'pragma journal_mode=wal; create table if not exists t (n)'
      while true; do
        read -r row </proc/sys/kernel/random/uuid
        sql "insert into t values ('$row')" && echo "$row" >>/notes/rows && /usr/bin/sync /notes/rows
        sleep 0.2
      done
      """;

  /// Returns once it writes on host 2, and its volumes are marked.
  ///
  /// @param flags more flags of `service create`
  static SqliteService create(DataSwarm swarm, String... flags) {
    DataSwarm.requireProgram("sqlite3");
    var clear = "rm -rf %1$s; mkdir %1$s; touch %1$s/rows; sync -f %1$s".formatted(NOTES);
    IntStream.rangeClosed(1, 3).parallel().forEach(host -> swarm.sh(host, clear).ok());
    if (swarm.inspect("first", "{{.Name}}").isEmpty()) {
      swarm.typed("volume create --node docker-node02 first").ok();
    }
    var words = new ArrayList<>(List.of("service", "create", "-d", "--name=lite"));
    words.addAll(List.of("--restart-delay=100ms", "--stop-grace-period=2m"));
    words.addAll(List.of("--mount=src=first,dst=/first", "--mount=src=second,dst=/second"));
    // Each host keeps its own notes, so that they do not move with the volumes.
    words.add("--label=skep.scratch=true");
    words.add("--mount=type=bind,src=" + NOTES + ",dst=/notes");
    // The image has no SQLite, so it gets the host's.
    Stream.of("/usr", "/lib", "/lib64")
        .filter(path -> Files.exists(Path.of(path)))
        .forEach(path -> words.add("--mount=type=bind,readonly,src=%1$s,dst=%1$s".formatted(path)));
    words.addAll(List.of(flags));
    words.addAll(List.of(swarm.skep().image("nginx"), "sh", "-c", WRITE_ROWS));
    swarm.skep().ok(1, words.toArray(String[]::new));
    var service = new SqliteService(swarm);
    service.awaitWrite(2);
    List.of("first", "second").forEach(swarm::awaitMarked);
    return service;
  }

  /// The rows that were committed on these hosts, which must be up.
  List<String> acknowledged(int... hosts) {
    return IntStream.of(hosts)
        .mapToObj(host -> swarm.sh(host, "cat " + NOTES + "/rows").ok())
        .flatMap(text -> ROW.matcher(text).results().map(MatchResult::group))
        .toList();
  }

  /// Puts new random bytes into `first`, so that copying it takes a while.
  void writeBallast(int home, String size) {
    swarm
        .sh(home, "head -c %s /dev/urandom >%s/ballast".formatted(size, DataSwarm.dataOf("first")))
        .ok();
  }

  /// Both databases take writes on `home`, are whole, and have these rows.
  void assertHas(int home, List<String> rows) {
    assertThat(rows).isNotEmpty();
    awaitWrite(home);
    for (var volume : List.of("first", "second")) {
      assertThat(
              swarm
                  .in(
                      home,
                      "lite",
                      "/usr/bin/sqlite3 -cmd \".timeout 9000\" /%s/db \"pragma integrity_check; select n from t\""
                          .formatted(volume))
                  .ok()
                  .lines()
                  .toList())
          .as("the rows in " + volume)
          .startsWith("ok")
          .containsAll(rows);
    }
  }

  private void awaitWrite(int host) {
    int before = acknowledged(host).size();
    Await.within(TIMEOUT, "SQLite writes on h" + host, () -> acknowledged(host).size() > before);
  }
}
