package skep.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A developer's laptop with a copy of `examples/django`. A `--rough` host outside the swarm
/// provides its Engine, and can hold the repository of the backups.
///
/// @param directory the working directory, relative to the operator's home
/// @param release the version of skep that is typed, or empty for the packaged program
record DjangoLaptop(
    Operator operator, Lab lab, Host engine, String directory, Optional<Release> release) {
  static final Duration LIMIT = Duration.ofMinutes(8);

  /// Copies the example into the operator's home.
  static DjangoLaptop create(Operator operator, Lab lab, Host engine) throws IOException {
    BuildKit.installFor(operator.home());
    run("cp", "-r", "../examples/django", operator.home().toString());
    return new DjangoLaptop(operator, lab, engine, "django", Optional.empty());
  }

  DjangoLaptop in(String other) {
    return new DjangoLaptop(operator, lab, engine, other, release);
  }

  DjangoLaptop with(Release earlier) {
    return new DjangoLaptop(operator, lab, engine, directory, Optional.of(earlier));
  }

  /// The hosts take PostgreSQL and Redis from the lab's mirror. The base image gets the name that
  /// the Dockerfile asks for only in the Engine that builds.
  void provideImages() {
    run("./example-images", engineSocket(), lab.registry());
    run("./application-images", "fetch", "django");
    run("./application-images", "push", lab.registry(), "django");
    type("docker pull -q %1$s && docker tag %1$s $(sed -n 's/^FROM //p' Dockerfile)"
            .formatted(lab.registry() + "/apps/django"))
        .ok();
  }

  /// Makes the Engine's host an SFTP server for backups, and returns the options of `skep backup
  /// --setup` that name it.
  String provideRepository() {
    operator.write("restic-password.txt", "hush");
    type("ssh-keygen -qN '' -t ed25519 -f ~/backup-key; ssh-keyscan %s >~/backup-host"
            .formatted(engine.publicAddress()))
        .ok();
    var script =
        "echo \"$0\" >>~ubuntu/.ssh/authorized_keys; ufw insert 1 allow proto tcp from 0.0.0.0/0";
    engine.exec("sh", "-ec", script, type("cat ~/backup-key.pub").ok()).ok();
    return "--repo sftp:ubuntu@%s:backups --password-file ~/restic-password.txt --ssh-key-file ~/backup-key --known-hosts-file ~/backup-host"
        .formatted(engine.publicAddress());
  }

  /// Marks the page, the style sheet and the script with the version that [PageVisitors] read.
  void markVersion(int version) {
    type("for file in notes/templates/index.html notes/static/notes.*; do sed -i /VERSION_/d $file; echo '/* VERSION_%d */' >>$file; done"
            .formatted(version))
        .ok();
  }

  /// Runs lines of shell, and prints them. The result has both streams as its output.
  Result type(String lines) {
    var command = new ArrayList<>(List.of("env", "HOME=" + operator.home()));
    command.add("DOCKER_HOST=" + engineSocket());
    command.add("JAVA_HOME=" + System.getProperty("java.home"));
    command.add("SKEP_CACHE=" + Path.of("target/aot").toAbsolutePath());
    var jar = release.map(Release::jar);
    jar.ifPresent(it -> command.addAll(List.of("SKEP_AOT=0", "SKEP_JAR=" + it)));
    var script = "exec 2>&1; cd ~/%s; skep() { \"$0\" \"$@\"; }; %s".formatted(directory, lines);
    var program = jar.map(Skep::launcherOf).orElseGet(Skep::program);
    command.addAll(List.of("sh", "-ec", script, program.toString()));

    var began = Instant.now();
    var result = Result.of(LIMIT, command);
    System.out.printf(
        "%s $ %s%n%s[exit %d after %d s]%n",
        began,
        lines,
        result.stdout(),
        result.exit(),
        Duration.between(began, Instant.now()).toSeconds());
    return result;
  }

  private String engineSocket() {
    return "unix://" + engine.root().resolve("run/docker.sock");
  }

  private static void run(String... command) {
    Result.of(LIMIT, List.of(command)).ok();
  }
}
