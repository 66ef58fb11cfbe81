/// Builds the parts of responses that several API resources share: descriptions of volumes, of
/// their copies and backups, and of dry runs.
@NullMarked
package skep.cluster.api.view;

import org.jspecify.annotations.NullMarked;
