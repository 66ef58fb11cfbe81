/// Users: their routes, the role that each route and transfer needs, and the record of their
/// access.
@NullMarked
package skep.cluster.api.users;

import org.jspecify.annotations.NullMarked;
