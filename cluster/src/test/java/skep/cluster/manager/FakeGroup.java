package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import skep.cluster.manager.jobs.GroupMembership.GroupMembers;
import skep.cluster.sim.SimScheduler;
import skep.core.SampleGroup;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.health.Quorum;

/// A group whose dead members never catch up, and which holds the one who asks to the rules.
public final class FakeGroup implements GroupMembers {
  private final SimScheduler world;
  public final TreeSet<String> dead = new TreeSet<>();
  public String self = "n1";
  public final List<String> removed = new ArrayList<>();
  public final List<String> handedTo = new ArrayList<>();
  public boolean isSlow;
  public boolean holdsRemovals;
  public boolean isRemoving;
  private Optional<Runnable> held = Optional.empty();
  private final TreeMap<String, Boolean> voters = new TreeMap<>();
  private boolean isChanging;

  public FakeGroup(SimScheduler world) {
    this.world = world;
    voters.put("n1", true);
  }

  public boolean isVoter(String id) {
    return voters.getOrDefault(id, false);
  }

  public List<String> ids() {
    return List.copyOf(voters.keySet());
  }

  public void finishRemoval() {
    held.orElseThrow().run();
  }

  @Override
  public GroupView group() {
    return SampleGroup.group(
        self,
        RaftRole.LEADER,
        1,
        Optional.of(self),
        1,
        voters.entrySet().stream()
            .map(e -> SampleGroup.member(e.getKey(), e.getValue(), !dead.contains(e.getKey())))
            .toList());
  }

  @Override
  public CompletableFuture<Void> addLearner(String id) {
    assertThat(removed).as("ids that must not come back").doesNotContain(id);
    if (voters.values().stream().filter(isVoter -> !isVoter).count() >= 2) {
      return CompletableFuture.failedFuture(new IllegalStateException("two learners"));
    }
    return change(() -> voters.putIfAbsent(id, false));
  }

  @Override
  public CompletableFuture<Void> promote(String id) {
    if (dead.contains(id) || isSlow) {
      var late = new CompletableFuture<Void>();
      world.schedule(
          Duration.ofMinutes(1),
          () -> late.completeExceptionally(new IllegalStateException("behind")));
      return late;
    }
    if (!isVoter(id)) {
      staysAlive(group().quorum().plus(true));
    }
    return change(() -> voters.put(id, true));
  }

  @Override
  public CompletableFuture<Void> remove(String id) {
    assertThat(id).isNotEqualTo(self);
    isRemoving = true;
    if (isVoter(id)) {
      staysAlive(group().quorum().minus(!dead.contains(id)));
    }
    return change(() -> {
      voters.remove(id);
      removed.add(id);
    });
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String id) {
    assertThat(isVoter(id)).isTrue();
    return change(() -> {
      handedTo.add(id);
      self = id;
    });
  }

  private static void staysAlive(Quorum after) {
    assertThat(after.isHeld()).as("enough voters answer: " + after).isTrue();
  }

  private CompletableFuture<Void> change(Runnable change) {
    assertThat(isChanging).as("two changes at once").isFalse();
    isChanging = true;
    var done = new CompletableFuture<Void>();
    Runnable finish =
        () -> {
          change.run();
          isChanging = false;
          done.complete(null);
        };
    if (holdsRemovals) {
      held = Optional.of(finish);
    } else {
      world.schedule(Duration.ofMillis(20), finish);
    }
    return done;
  }
}
