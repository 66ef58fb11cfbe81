package skep.cluster.node.agent;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.agent.CopyWorker;
import skep.cluster.containers.MountCalls;
import skep.cluster.data.copier.CopyRound;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.WholeCopy;
import skep.core.images.RegistryLogins;
import skep.core.volumes.RoundRules;
import skep.model.ContainerSpec;
import skep.model.TaskSpec;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyOutcome;
import skep.protocol.model.CopyJob.ReplacedData;
import skep.spec.ContainerOption;
import skep.text.Failures;
import skep.text.ImageName;
import skep.text.Value;

/// Runs the agent's copy jobs with the node's copier, each on its own thread.
record ThreadedCopyWorker(VolumeCopier copier, MountCalls images) implements CopyWorker {
  private static final System.Logger LOG = System.getLogger(ThreadedCopyWorker.class.getName());

  @Override
  public CopyAttempt start(CopyJob job) {
    var outcome = new CompletableFuture<CopyOutcome>();
    var thread =
        Thread.ofVirtual()
            .name("skep-copy")
            .start(() -> {
              try {
                outcome.complete(run(job));
              } catch (IOException | RuntimeException e) {
                var message = Failures.message(e);
                LOG.log(
                    Level.WARNING,
                    "%s of copy %s: %s".formatted(job.action().wire(), job.copy().id(), message),
                    e instanceof IOException ? null : e);
                outcome.complete(CopyOutcome.failed(job, message));
              }
            });
    return new CopyAttempt(outcome, thread::interrupt);
  }

  @Override
  public CompletableFuture<List<VolumeRound>> rounds() {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return storedRounds();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        Thread::startVirtualThread);
  }

  /// Returns the rounds of the stored copies. Rounds with the number 0 come last, because the
  /// leader stores only a limited number of rounds.
  private List<VolumeRound> storedRounds() throws IOException {
    return copier.copies().stream()
        .flatMap(copy -> copy.reportedRounds().stream())
        .sorted(Comparator.comparing(round -> round.number() == 0))
        .toList();
  }

  private CopyOutcome run(CopyJob job) throws IOException {
    return switch (job.action()) {
      case LIVE_ROUND -> round(job, CopyRound.Mode.LIVE);
      case FROZEN_ROUND -> round(job, CopyRound.Mode.FROZEN);
      case FINAL_ROUND -> round(job, CopyRound.Mode.STOPPED);
      case INSTALL -> install(job);
      case PULL -> pull(job);
      case DROP -> {
        var refusal = RoundRules.dropRefusal(job, storedRounds());
        if (refusal.isPresent()) {
          yield CopyOutcome.failed(job, refusal.get());
        }
        copier.delete(job.copy().id());
        yield new CopyOutcome(job.id(), "", Optional.empty(), List.of());
      }
    };
  }

  private CopyOutcome pull(CopyJob job) throws IOException {
    for (var image : job.images()) {
      var container = ContainerSpec.ofImage(image.name());
      if (!image.pullPolicy().isEmpty()) {
        container =
            container.withOptions(
                Value.nothing().with(ContainerOption.PULL_POLICY, image.pullPolicy()));
      }
      var spec = TaskSpec.of(container);
      try {
        images.pull(
            image.registryAuth().isEmpty()
                ? spec
                : RegistryLogins.withLogin(spec, image.registryAuth()));
      } catch (IOException e) {
        throw new IOException(
            "%s cannot get the image %s: %s"
                .formatted(
                    job.copy().nodeName(),
                    ImageName.withoutDigest(image.name()),
                    Failures.message(e)),
            e);
      }
    }
    return new CopyOutcome(job.id(), "", Optional.empty(), List.of());
  }

  private CopyOutcome round(CopyJob job, CopyRound.Mode mode) throws IOException {
    var round =
        new CopyRound(
            job.copy().id(),
            List.copyOf(job.volumes().keySet()),
            job.volumes(),
            Optional.of(job.copy().nodeId()),
            mode,
            job.maxPause(),
            RoundRules.known(job));
    var result = copier.round(round, _ -> {});
    LOG.log(
        mode == CopyRound.Mode.FROZEN ? Level.DEBUG : Level.INFO,
        "%s of %s to %s: %d bytes sent, frozen for %d ms"
            .formatted(
                job.action().wire(),
                round.volumes(),
                job.copy().nodeName(),
                result.sentBytes(),
                result.pauseMillis()));
    return new CopyOutcome(job.id(), "", result.copy().map(WholeCopy::instant), List.of());
  }

  /// Installs the newest whole copy of that name. Without one, the copier only accepts the job if
  /// an earlier attempt has done it. All replaced data is reported, since that attempt's outcome
  /// may have been lost.
  private CopyOutcome install(CopyJob job) throws IOException {
    var name = job.copy().id();
    var id =
        copier.copies().stream()
            .filter(copy -> copy.name().equals(name))
            .map(WholeCopy::id)
            .findFirst()
            .orElse("");
    copier.install(name, id, job.volumes());
    var replaced =
        copier.copies().stream()
            .filter(WholeCopy::isSetAside)
            .map(copy -> new ReplacedData(copy.name(), copy.volumeNames()))
            .toList();
    return new CopyOutcome(job.id(), "", Optional.empty(), replaced);
  }
}
