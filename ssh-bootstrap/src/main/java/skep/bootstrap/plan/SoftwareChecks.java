package skep.bootstrap.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.UnsupportedEngine;
import skep.bootstrap.plan.Preflight.HostProblem;

/// Preflight checks that a host has, or can get, a Docker Engine and the programs of a node.
final class SoftwareChecks {
  static final String NO_GUARD = "cannot load the nftables rules that guard the ports of tasks";

  private SoftwareChecks() {}

  /// Tasks with ports fail on a host that cannot load their guard, so skep is neither installed nor
  /// upgraded there. A missing `nft` is installed and tested by the host's first step.
  ///
  /// @param isCurrent whether the host has this version already
  static Optional<HostProblem> guard(HostReport host, HostFacts facts, boolean isCurrent) {
    var cause = facts.skep().file("guard-error");
    var fix =
        "use a current nftables, and a kernel with the modules nf_tables, nft_ct and nft_fib_inet";
    if (cause.isEmpty() && "no".equals(facts.features().get("nft"))) {
      cause = "its kernel has no nftables";
    } else if (HostPackages.lacksNft(facts) && facts.platform().packages().isEmpty()) {
      cause = "nft is missing";
      fix = "install nftables";
    }
    var grade = isCurrent && host.isInSwarm() ? HostProblem.Grade.NOTE : HostProblem.Grade.PROBLEM;
    return cause.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new HostProblem(
                host.name(),
                grade,
                NO_GUARD + ": " + cause,
                "fix on %s: %s".formatted(host.shownName(), fix)));
  }

  /// @param mayInstall whether the operator lets skep install packages
  static List<HostProblem> problems(String name, HostFacts facts, boolean mayInstall) {
    var problems = new ArrayList<HostProblem>();
    var docker = facts.docker();
    var platform = facts.platform();
    boolean willInstall = mayInstall && !platform.packages().isEmpty();
    boolean hasRootEngine = docker.isInstalled() && !docker.process().isEmpty();
    if (!hasRootEngine && !docker.unsupported().isEmpty()) {
      problems.add(unsupported(name, platform, docker.unsupported().getFirst()));
    } else if (!docker.isInstalled() && HostPackages.repositorySteps(platform).isPresent()) {
      problems.add(
          HostProblem.problem(
              name,
              "has no Docker Engine, and %s does not package one".formatted(platform.os()),
              "fix on %s: %s".formatted(name, engineHint(platform))));
    } else if (!docker.isInstalled() && !willInstall) {
      problems.add(
          HostProblem.problem(
              name, "has no Docker Engine", fix(name, platform, List.of("dockerd"))));
    }
    var missing = HostPackages.missing(facts);
    if (!missing.isEmpty() && !willInstall) {
      // A node that has run without them can still be upgraded.
      problems.add(
          new HostProblem(
              name,
              facts.isMember() ? HostProblem.Grade.NOTE : HostProblem.Grade.PROBLEM,
              "lacks programs that a node needs: " + String.join(", ", missing),
              fix(name, platform, missing)));
    }
    return problems;
  }

  private static String fix(String name, HostFacts.Platform platform, List<String> programs) {
    var start =
        platform.packages().isEmpty()
            ? "fix"
            : "set `docker: {install: if-missing}` or --install-docker, or";
    return "%s on %s: %s".formatted(start, name, HostPackages.hint(platform, programs));
  }

  private static String engineHint(HostFacts.Platform platform) {
    return HostPackages.repositorySteps(platform)
        .orElseGet(() -> HostPackages.hint(platform, List.of("dockerd")));
  }

  private static HostProblem unsupported(
      String name, HostFacts.Platform platform, UnsupportedEngine engine) {
    var fix = "fix on " + name + ": ";
    return switch (engine) {
      case ROOTLESS ->
          HostProblem.problem(
              name,
              "runs rootless Docker, which skep does not support",
              fix
                  + "run an Engine as root (sudo systemctl enable --now docker); it will not see the rootless containers and volumes");
      case PODMAN ->
          HostProblem.problem(
              name,
              "its `docker` is Podman, which skep does not support",
              fix + "remove the package podman-docker, then: " + engineHint(platform));
      case SNAP ->
          HostProblem.problem(
              name,
              "has Docker as a snap, which skep does not support",
              fix
                  + "back up its volumes and remove the snap, which deletes its containers, images and volumes, then: "
                  + engineHint(platform));
    };
  }
}
