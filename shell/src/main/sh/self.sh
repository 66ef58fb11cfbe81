#!/bin/sh
# The first lines of a program that is a shell script and a jar at once: these, then launch.sh, which
# never returns, then the jar. Finds out where it is itself.
self=$0
case $self in
*/*) ;;
*) if [ ! -f "$self" ]; then self=$(command -v -- "$self"); fi ;;
esac
while [ -L "$self" ]; do # macOS has `readlink -f` only since 12.3
  target=$(readlink -- "$self")
  case $target in
  /*) self=$target ;;
  *) self=$(dirname -- "$self")/$target ;;
  esac
done
case $self in
/*) ;;
*) self=$PWD/$self ;;
esac
SKEP_JAR=${SKEP_JAR:-$self}

