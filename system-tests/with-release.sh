#!/bin/sh
# Tests a rolling upgrade from a release to this working tree. Takes a few minutes and needs the Git history.
#     system-tests/with-release.sh [commit]      by default release 0.1.0
set -e
cd "$(dirname "$0")/.."
release=${1:-e631bd6}
built=$PWD/system-tests/target/release-$release
if [ ! -d "$built/cli/target/tailrace/lib" ]; then
    mkdir -p "$built"
    git archive "$release" | tar -x -C "$built"
    (cd "$built" && mvn -q -Dquick package -DskipTests -pl cli -am)
fi
mvn -Dquick -pl system-tests -am test -Dtest=RollingUpgradeTest -Dsurefire.failIfNoSpecifiedTests=false \
    -Dtailrace.release="$built/cli/target/tailrace/lib"
