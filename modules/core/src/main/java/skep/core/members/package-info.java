/// Services that form a cluster and replicate their own data, such as a database on three hosts:
/// which tasks are members, and when a member may be stopped. Pure.
@NullMarked
package skep.core.members;

import org.jspecify.annotations.NullMarked;
