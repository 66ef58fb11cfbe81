/// Values of flags that are not part of a service spec: times, and lists of `KEY=value`.
///
/// What belongs here: pure text to value, Docker's syntax and error texts, thrown as
/// `IllegalArgumentException`. What does not: parts of service specs, which compose files have too
/// ([skep.spec]), and which command has which flag. Of skep it imports only [skep.text].
@NullMarked
package skep.shell.flags;

import org.jspecify.annotations.NullMarked;
