/// Composition root: builds a node from its parts and runs it. {@link skep.node.SwarmNode} takes
/// operators' requests, {@link skep.node.NodePlan} chooses the next step, and {@link
/// skep.node.Membership} carries it out.
///
/// The subpackages are the parts. None of them imports this package.
@NullMarked
package skep.node;

import org.jspecify.annotations.NullMarked;
