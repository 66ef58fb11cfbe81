package skep.cluster;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/// Enforces the layers and the purity of the core, by reading the compiled classes. A new package
/// must be given its layer here. A rule that matches no class fails.
class LayersTest {
  private static final String NODE = "node";
  private static final String ADAPTERS = "adapters";
  private static final String LOOPS = "loops and ports";
  private static final String EVENT_LOOP = "event loop";
  private static final String DECISIONS = "decisions";
  private static final String STORE = "store";
  private static final String MODEL = "model";
  private static final String BASE = "base";

  private static final String[] ADAPTER_PACKAGES = {
    "skep.cluster.raft..",
    "skep.cluster.transport..",
    "skep.cluster.engine.docker..",
    "skep.cluster.engine.embedded..",
    "skep.ingress.linux..",
    "skep.cluster.ingress.nft..",
    "skep.ingress.portable..",
    "skep.ingress.boring..",
    "skep.ingress.jdktls..",
    "skep.cluster.acme..",
    "skep.cluster.webhook..",
    "skep.cluster.api.http..",
    "skep.cluster.firewall.linux..",
    "skep.cluster.overlay.linux.."
  };
  private static final String[] LOOP_PACKAGES = {
    "skep.cluster.manager..",
    "skep.core.requests",
    "skep.cluster.dispatcher..",
    "skep.cluster.agent..",
    "skep.ingress",
    "skep.ingress.control..",
    "skep.ingress.log",
    "skep.ingress.auth",
    "skep.ingress.password",
    "skep.ingress.tls..",
    "skep.cluster.api",
    "skep.cluster.api.(ingress|json|local|logs|networks|nodes|secrets|server)",
    "skep.cluster.api.(services|swarm|tasks|usage|view|volumes)",
    "skep.client",
    "skep.watch",
    "skep.heap",
    "skep.outgoing",
    "skep.cluster.ca..",
    "skep.ingress.ca",
    "skep.cluster.seal..",
    "skep.backup..",
    "skep.cluster.engine",
    "skep.cluster.session..",
    "skep.cluster.containers..",
    "skep.cluster.data.copier",
    "skep.cluster.data.files",
    "skep.tree",
    "skep.cluster.transfer",
    "skep.cluster.delivery",
    "skep.cluster.data.backups",
    "skep.cluster.api.backups",
    "skep.oci",
    "skep.cluster.api.images",
    "skep.cluster.api.problems",
    "skep.cluster.api.stats",
    "skep.cluster.stats..",
    "skep.cluster.api.rehearse",
    "skep.cluster.api.transfers",
    "skep.cluster.api.users",
    "skep.ingress.libc",
    "skep.ingress.pem",
    "skep.cluster.overlay"
  };
  private static final String[] DECISION_PACKAGES = {
    "skep.core.access",
    "skep.core.cron",
    "skep.core.devices",
    "skep.core.firewall..",
    "skep.core.orchestrator..",
    "skep.core.allocator..",
    "skep.core.scheduler..",
    "skep.core.reconcile..",
    "skep.ingress.table..",
    "skep.core.routing",
    "skep.ingress.http..",
    "skep.ingress.http2..",
    "skep.core.certificates..",
    "skep.core.notices..",
    "skep.core.images",
    "skep.core.history",
    "skep.core.rehearse..",
    "skep.core.revisions",
    "skep.core.deployments",
    "skep.core.canary",
    "skep.core.volumes..",
    "skep.core.overlay.plan..",
    "skep.core.overlay.table..",
    "skep.template..",
    "skep.compose..",
    "skep.spec..",
    "skep.view.."
  };
  private static final String[] PURE_PACKAGES =
      Stream.concat(
              Stream.of("skep.text..", "skep.model..", "skep.core.store.."),
              Stream.of(DECISION_PACKAGES))
          .toArray(String[]::new);

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .importPackages("skep");

  /// Written by avaje-jsonb at compile time: adapters and their registry. Nested classes count with
  /// the class they stand in.
  private static final DescribedPredicate<JavaClass> GENERATED =
      describe(
          "are generated",
          type ->
              outermost(type).isAnnotatedWith("io.avaje.jsonb.spi.Generated")
                  || outermost(type).getSimpleName().endsWith("JsonAdapter"));

  /// Codecs read and write bytes in memory, in types of `java.io`.
  private static final DescribedPredicate<JavaClass> CODEC =
      describe(
          "are codecs",
          type ->
              outermost(type).getFullName().equals("skep.core.store.StoreCodec")
                  || (type.getPackageName().equals("skep.model")
                      && outermost(type).getSimpleName().endsWith("Json")));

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

  private static final List<String> RECORDS_ONLY =
      List.of(
          "skep.model.ClusterObject",
          "skep.core.store.StoreAction",
          "skep.cluster.session.AgentMessage",
          "skep.cluster.agent.EngineOperation",
          "skep.core.requests.ControlRequest");

  @Test
  void there_are_classes_to_check() {
    assertThat(CLASSES).isNotEmpty();
  }

  @Test
  void every_package_has_a_layer() {
    check(
        classes()
            .should()
            .resideInAnyPackage(ADAPTER_PACKAGES)
            .orShould()
            .resideInAnyPackage(LOOP_PACKAGES)
            .orShould()
            .resideInAnyPackage(PURE_PACKAGES)
            .orShould()
            .resideInAnyPackage(
                "skep.cluster.node..", "skep.ingress.proxy", "skep.cluster.loop", "skep.base")
            .orShould()
            // what describes the module, and the list of its JSON adapters
            .resideInAnyPackage("skep.cluster", "skep.cluster.data", "skep..jsonb"));
  }

  @Test
  void the_module_api_has_no_daemon_in_it() {
    var api =
        new String[] {
          "skep.base",
          "skep.text..",
          "skep.model..",
          "skep.client..",
          "skep.view..",
          "skep.watch..",
          "skep.heap",
          "skep.oci",
          "skep.outgoing",
          "skep.backup..",
          "skep.tree",
          "skep.compose..",
          "skep.spec..",
          "skep.template.."
        };
    check(
        noClasses()
            .that()
            .resideInAnyPackage(api)
            .should()
            .dependOnClassesThat(resideInAPackage("skep..").and(not(resideInAnyPackage(api)))));
  }

  @Test
  void layers_depend_only_on_lower_layers() {
    check(
        layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .withOptionalLayers(true)
            .layer(NODE)
            .definedBy("skep.cluster.node..", "skep.ingress.proxy")
            .layer(ADAPTERS)
            .definedBy(ADAPTER_PACKAGES)
            .layer(LOOPS)
            .definedBy(LOOP_PACKAGES)
            .layer(EVENT_LOOP)
            .definedBy("skep.cluster.loop")
            .layer(DECISIONS)
            .definedBy(DECISION_PACKAGES)
            .layer(STORE)
            .definedBy("skep.core.store..")
            .layer(MODEL)
            .definedBy("skep.model..", "skep.text..")
            .layer(BASE)
            .definedBy("skep.base")
            .whereLayer(NODE)
            .mayNotBeAccessedByAnyLayer()
            .whereLayer(ADAPTERS)
            .mayOnlyBeAccessedByLayers(NODE)
            .whereLayer(LOOPS)
            .mayOnlyBeAccessedByLayers(NODE, ADAPTERS)
            .whereLayer(EVENT_LOOP)
            .mayOnlyBeAccessedByLayers(NODE, ADAPTERS, LOOPS)
            .whereLayer(DECISIONS)
            .mayOnlyBeAccessedByLayers(NODE, ADAPTERS, LOOPS)
            .whereLayer(STORE)
            .mayOnlyBeAccessedByLayers(NODE, ADAPTERS, LOOPS, DECISIONS)
            .whereLayer(MODEL)
            .mayOnlyAccessLayers(BASE)
            .whereLayer(EVENT_LOOP)
            .mayOnlyAccessLayers(BASE)
            .whereLayer(BASE)
            .mayNotAccessAnyLayer());
  }

  @Test
  void packages_have_no_cycles() {
    check(slices().matching("skep.(**)").should().beFreeOfCycles());
  }

  @Test
  void adapters_do_not_know_each_other() {
    for (var adapter : ADAPTER_PACKAGES) {
      var others =
          Stream.of(ADAPTER_PACKAGES)
              .filter(other -> !other.equals(adapter))
              .toArray(String[]::new);
      check(
          noClasses()
              .that()
              .resideInAPackage(adapter)
              .should()
              .dependOnClassesThat()
              .resideInAnyPackage(others)
              .because("skep.cluster.node wires adapters together"));
    }
  }

  @Test
  void a_library_stays_behind_its_adapter() {
    onlyIn("com.github.dockerjava..", "skep.cluster.engine.docker..");
    onlyIn("com.fasterxml.jackson..", "skep.cluster.engine.docker..");
    onlyIn("org.jgroups..", "skep.cluster.raft..", "skep.cluster.transport..");
    onlyIn("io.microraft..", "skep.cluster.raft..");
    onlyIn(
        "org.bouncycastle..",
        "skep.cluster.ca..",
        "skep.ingress.ca",
        "skep.ingress.pem",
        "skep.backup..",
        "skep.ingress.password..");
    onlyIn("com.cronutils..", "skep.core.cron");
    onlyIn("io.netty..", "skep.ingress.boring..");
    onlyIn(
        "org.eclipse.jetty..",
        "skep.cluster.transport..",
        "skep.cluster.api.http..",
        "skep.ingress.http2..",
        "skep.ingress.auth");
    for (var elsewhere :
        List.of("com.jcraft.jsch..", "com.googlecode.lanterna..", "org.jline..", "picocli..")) {
      check(noClasses().should().dependOnClassesThat().resideInAPackage(elsewhere));
    }
  }

  @Test
  void pure_code_reads_no_clock_and_no_chance() {
    pure(
        "read a clock or chance",
        access ->
            targets(access, "java.lang.System", "currentTimeMillis", "nanoTime", "getenv")
                || targets(access, "java.lang.System", "getProperty", "identityHashCode")
                || targets(access, "java.util.UUID", "randomUUID")
                || targets(access, "java.lang.Math", "random")
                || targets(access, "java.util.Collections", "shuffle")
                || (access.getTargetOwner().getPackageName().equals("java.time")
                    && (access.getName().equals("now") || access.getName().startsWith("system"))));
  }

  @Test
  void pure_code_has_no_threads_no_random_and_no_loggers() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(PURE_PACKAGES)
            .and(DescribedPredicate.not(GENERATED))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                "java.util.concurrent..",
                "java.util.random..",
                "java.util.logging..",
                "org.slf4j..",
                "skep.cluster.loop")
            .orShould()
            .dependOnClassesThat()
            .haveNameMatching(
                "java\\.lang\\.Thread.*|java\\.util\\.Random|java\\.security\\.SecureRandom"
                    + "|java\\.time\\.Clock|java\\.lang\\.System\\$Logger.*"));
  }

  @Test
  void pure_code_does_no_input_or_output() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(PURE_PACKAGES)
            .and(DescribedPredicate.not(GENERATED))
            .and(DescribedPredicate.not(CODEC))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.io", "java.net..", "java.nio.file..", "java.nio.channels.."));
  }

  @Test
  void pure_code_uses_only_the_pure_tools() {
    pure(
        "use a tool with effects",
        access ->
            access.getTargetOwner().getName().matches("skep\\.base\\.(?!Backoff|Hashes).*")
                && !targets(access, "skep.base.Failures", "message"));
  }

  /// These iterate in an order salted per JVM or given by the hash: two managers would decide
  /// differently.
  @Test
  void pure_code_uses_ordered_collections() {
    pure(
        "make a collection without an order",
        access ->
            targets(access, "java.util.Map", "of", "copyOf", "ofEntries")
                || targets(access, "java.util.Set", "of", "copyOf")
                || targets(access, "java.util.HashMap", "<init>", "newHashMap")
                || targets(access, "java.util.HashSet", "<init>", "newHashSet")
                || targets(access, "java.util.IdentityHashMap", "<init>")
                || targets(access, "java.util.WeakHashMap", "<init>")
                || access.getTargetOwner().getFullName().startsWith("org.pcollections.Hash")
                || (access.getTargetOwner().getFullName().equals("java.util.stream.Collectors")
                    && HASHING_COLLECTORS.contains(access.getName() + "/" + arity(access))));
  }

  @Test
  void only_the_leader_loop_proposes() {
    check(
        noClasses()
            .that()
            .haveNameNotMatching("skep\\.cluster\\.manager\\.LeaderLoop(\\$.*)?")
            .should()
            .accessTargetWhere(
                describe(
                    "proposes to the store",
                    (JavaAccess<?> access) ->
                        targets(access, "skep.cluster.manager.Store", "propose"))));
  }

  @Test
  void the_cluster_neither_prints_nor_exits() {
    check(
        noClasses()
            .should()
            .accessTargetWhere(
                describe(
                    "prints or exits",
                    (JavaAccess<?> access) ->
                        targets(access, "java.lang.System", "out", "err", "exit")
                            || targets(access, "java.lang.Runtime", "exit", "halt")
                            || access.getName().equals("printStackTrace")))
            .because("only the shell has a terminal and a process to end"));
  }

  @Test
  void names_say_what_a_class_is() {
    check(
        noClasses()
            .that(DescribedPredicate.not(GENERATED))
            .should()
            .haveSimpleNameContaining("Util")
            .orShould()
            .haveSimpleNameContaining("Helper")
            .orShould()
            .haveSimpleNameEndingWith("Impl")
            .orShould()
            .haveSimpleNameStartingWith("Abstract"));
  }

  @Test
  void alternatives_are_records() {
    for (var sum : RECORDS_ONLY) {
      check(
          classes()
              .that()
              .areAssignableTo(sum)
              .and()
              .areNotInterfaces()
              .and()
              .doNotHaveModifier(JavaModifier.SYNTHETIC)
              .should()
              .beRecords());
    }
  }

  @Test
  void every_package_is_null_marked() {
    check(
        classes()
            .that(DescribedPredicate.not(GENERATED))
            .should(
                new ArchCondition<JavaClass>("be in a @NullMarked package") {
                  @Override
                  public void check(JavaClass type, ConditionEvents events) {
                    if (!type.getPackage().isAnnotatedWith(NullMarked.class)) {
                      events.add(
                          SimpleConditionEvent.violated(
                              type, type.getPackageName() + " has no @NullMarked package-info"));
                    }
                  }
                }));
  }

  private static void check(ArchRule rule) {
    rule.check(CLASSES);
  }

  private static void onlyIn(String library, String... packages) {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackages(packages)
            .should()
            .dependOnClassesThat()
            .resideInAPackage(library));
  }

  private static void pure(String description, Predicate<JavaAccess<?>> forbidden) {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(PURE_PACKAGES)
            .and(DescribedPredicate.not(GENERATED))
            .should()
            .accessTargetWhere(describe(description, forbidden)));
  }

  /// Method references count as well as calls.
  private static boolean targets(JavaAccess<?> access, String owner, String... names) {
    return access.getTargetOwner().getFullName().equals(owner)
        && List.of(names).contains(access.getName());
  }

  private static int arity(JavaAccess<?> access) {
    return access.getTarget() instanceof AccessTarget.CodeUnitAccessTarget unit
        ? unit.getRawParameterTypes().size()
        : 0;
  }

  private static JavaClass outermost(JavaClass type) {
    return type.getEnclosingClass().map(LayersTest::outermost).orElse(type);
  }
}
