# Sets QUICK_START to the options for a short-lived JVM that a check starts. The root pom explains them at Surefire's argLine.
# These JVMs still verify bytecode.
#
# In TAILRACE_JAVA_OPTS, they also turn off the launcher's class archive, which costs more to build than a few starts save.
#
# shellcheck shell=sh

QUICK_START='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m -XX:MetaspaceSize=128m'
export QUICK_START="$QUICK_START -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off"
