/// The members of clusters that replicate their own data, and when one may be stopped. Pure.
@NullMarked
package skep.core.members;

import org.jspecify.annotations.NullMarked;
