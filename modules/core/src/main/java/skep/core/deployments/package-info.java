/// Deployments of stacks: when a deployment begins, how far the rollout of each service has come,
/// and the verdict. Pure. Begin with [DeploymentKeeper]. Clients also use [RolloutJudge], to wait
/// for the change of a single service.
@NullMarked
package skep.core.deployments;

import org.jspecify.annotations.NullMarked;
