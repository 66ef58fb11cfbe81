/// New versions of a service that are on trial, for example as a canary: which version serves
/// meanwhile, and whether the new version handles requests worse than the old one. Pure.
@NullMarked
package skep.core.canary;

import org.jspecify.annotations.NullMarked;
