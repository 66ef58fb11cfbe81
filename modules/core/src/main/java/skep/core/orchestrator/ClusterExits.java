package skep.core.orchestrator;

import skep.core.members.Member;
import skep.core.members.Member.Condition;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;

/// Takes a service that [ServiceCluster#isLeaving] out of its cluster once all members have their
/// new versions.
public final class ClusterExits implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (ServiceCluster.isLeaving(service)
          && ServiceCluster.of(inputs.state(), service).orElseThrow().members().stream()
              .noneMatch(ClusterExits::isBeingUpdated)) {
        plan.put(
            service.name() + " -> leaves its cluster",
            service.withSpec(ServiceCluster.left(service.spec())).withUpdatedAt(inputs.now()));
      }
    }
    return plan.plan();
  }

  private static boolean isBeingUpdated(Member member) {
    return member.isOutdated() || member.condition() == Condition.CHANGING;
  }
}
