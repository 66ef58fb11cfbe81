/// Background work of managers: certificates, notices and the members of the manager group.
@NullMarked
package skep.cluster.manager.jobs;

import org.jspecify.annotations.NullMarked;
