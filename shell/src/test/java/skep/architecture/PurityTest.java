package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.architecture.MainClass.in;
import static skep.architecture.MainClass.membersUsed;
import static skep.architecture.MainClass.typesUsed;
import static skep.architecture.Packages.skep;

import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Code that decides has no clock, no chance, no thread, and no input or output.
final class PurityTest {
  private static final Packages OF_DAEMON = Layers.MODEL.and(Layers.STORE).and(Layers.DECISIONS);
  private static final Packages OF_DASHBOARD =
      skep("tui.cells tui.keys tui.lists tui.logs tui.model tui.resources tui.screens");
  private static final Packages OF_BOOTSTRAP = skep("bootstrap.inventory bootstrap.plan");
  private static final List<MainClass> PURE =
      written(OF_DAEMON.and(OF_DASHBOARD).and(OF_BOOTSTRAP));

  /// Collectors that make a hash map or a hash set, with the number of arguments that choose one.
  private static final Set<String> HASHING_COLLECTORS =
      Set.of(
          "toSet/0",
          "toUnmodifiableSet/0",
          "toMap/2",
          "toMap/3",
          "toUnmodifiableMap/2",
          "toUnmodifiableMap/3",
          "groupingBy/1",
          "groupingBy/2");

  @Test
  void pure_code_reads_no_clock_and_no_chance() {
    assertNoMember(
        PURE,
        """
        java.lang.System.(currentTimeMillis|nanoTime|getenv|getProperty|identityHashCode)
        | java.util.UUID.randomUUID | java.lang.Math.random | java.util.Collections.shuffle
        | java.time.\\w+.(now|system\\w*)
        """);
    assertNoMember(written(OF_BOOTSTRAP), "java.lang.System.\\w+ | .*\\.now");
  }

  @Test
  void pure_code_has_no_threads_no_random_and_no_loggers() {
    var effects =
        Pattern.compile(
            """
            java.util.(concurrent|random|logging)\\..* | org.slf4j.* | java.lang.Thread.*
            | java.util.Random | java.security.SecureRandom | java.time.Clock
            | java.lang.System.Logger.* | skep.tui.(terminal|live)\\..*
            """,
            Pattern.COMMENTS);

    assertThat(typesUsed(PURE, effects.asMatchPredicate())).isEmpty();
  }

  /// Codecs read and write bytes in memory, with types of `java.io`.
  @Test
  void pure_code_does_no_input_or_output() {
    var codecs = Pattern.compile("skep.(core.store.StoreCodec|model.\\w*Json)(\\$.*)?");
    var others = PURE.stream().filter(each -> !codecs.matcher(each.name()).matches()).toList();
    var io = Packages.of("java.io java.net.. java.nio.file.. java.nio.channels..");

    // The compiler names `Serializable` where it infers a common supertype.
    assertThat(typesUsed(others, type -> io.has(type) && !type.endsWith(".Serializable")))
        .isEmpty();
    assertThat(typesUsed(written(OF_DASHBOARD), Packages.of("java.nio..")::has)).isEmpty();
  }

  @Test
  void pure_code_uses_only_the_pure_tools() {
    assertNoMember(
        PURE,
        "skep.base.(?!text|Backoff|LoginProgress|OtherSwarm|SecretText).* | skep.text.Failures.(?!message$).*");
  }

  /// The order of these collections differs between JVMs, so two managers would decide differently.
  @Test
  void pure_code_of_the_daemon_uses_ordered_collections() {
    assertNoMember(
        written(OF_DAEMON),
        """
        java.util.(Map|Set).(of|copyOf|ofEntries) | org.pcollections.Hash.*
        | java.util.(HashMap|HashSet|IdentityHashMap|WeakHashMap).(<init>|newHash\\w+)
        """);
    assertThat(
            membersUsed(
                written(OF_DAEMON),
                use ->
                    use.owner().equals("java.util.stream.Collectors")
                        && HASHING_COLLECTORS.contains(
                            use.name()
                                + "/"
                                + MethodTypeDesc.ofDescriptor(use.descriptor()).parameterCount())))
        .isEmpty();
  }

  @Test
  void only_the_leader_loop_proposes() {
    assertThat(membersUsed(Layers.DAEMON, use -> use.name().equals("propose")))
        .filteredOn(use -> use.endsWith(": skep.cluster.manager.Store.propose"))
        .isNotEmpty()
        .allMatch(use -> use.matches("skep.cluster.manager.LeaderLoop[$:].*"));
  }

  /// Only the shell has a terminal, and a process to end.
  @Test
  void the_daemon_and_work_on_projects_neither_print_nor_exit() {
    var effects = "java.lang.(System.(out|err|exit)|Runtime.(exit|halt))";

    assertNoMember(Layers.DAEMON, effects);
    assertNoMember(in(skep("common.. project..")), effects);
    assertThat(membersUsed(MainClass.ALL, use -> use.name().equals("printStackTrace")))
        .allMatch(use -> use.matches("skep.(Main|shell|tui|bootstrap).*"));
  }

  private static List<MainClass> written(Packages packages) {
    return in(packages).stream().filter(each -> !each.isJsonAdapter()).toList();
  }

  /// @param regex for `owner.name`; its white space does not count
  private static void assertNoMember(List<MainClass> classes, String regex) {
    var pattern = Pattern.compile(regex, Pattern.COMMENTS);
    assertThat(membersUsed(classes, use -> pattern.matcher(use.toString()).matches())).isEmpty();
  }
}
