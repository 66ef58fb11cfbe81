/// Deployments of stacks: when one begins, how far its services are, and its verdict. Pure. Clients
/// use the same judgement for changes of single services.
@NullMarked
package skep.core.deployments;

import org.jspecify.annotations.NullMarked;
