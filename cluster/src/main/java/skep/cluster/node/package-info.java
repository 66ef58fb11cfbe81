/// Composition root: builds a node from its parts and runs it. {@link skep.cluster.node.SwarmNode}
/// takes operators' requests, {@link skep.cluster.node.NodePlan} chooses the next step, and {@link
/// skep.cluster.node.Membership} carries it out.
///
/// The subpackages are the parts. None of them imports this package.
@NullMarked
package skep.cluster.node;

import org.jspecify.annotations.NullMarked;
