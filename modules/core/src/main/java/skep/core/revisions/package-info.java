/// Which earlier specs of services are kept, and what a rollback returns to. Pure.
@NullMarked
package skep.core.revisions;

import org.jspecify.annotations.NullMarked;
