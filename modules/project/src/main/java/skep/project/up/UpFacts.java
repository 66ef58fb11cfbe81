package skep.project.up;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.PlanContext;
import skep.model.ServiceSpec;
import skep.project.files.NodeReader;
import skep.project.files.UploadConsent;
import skep.project.origin.ThisNode;

/// The readers from which [UpPlanner] gets its facts. None of them can change the swarm.
///
/// @param context the swarm's snapshot, and the user's answers
/// @param target the project's files, name, origin and variables
/// @param consent how much the user lets this run send
/// @param seen the specs of the stack's services by name, including services that an earlier plan
///   of this run has removed
record UpFacts(
    PlanContext context,
    UpTarget target,
    UpImages images,
    ThisNode here,
    NodeReader nodes,
    UploadConsent consent,
    SortedMap<String, ServiceSpec> seen) {
  static UpFacts of(PlanContext context, UpTarget target, UpOptions options) {
    return new UpFacts(
        context,
        target,
        new UpImages(context, options),
        new ThisNode(context),
        new NodeReader(context),
        new UploadConsent(),
        new TreeMap<>());
  }
}
