#!/bin/sh
# Tests a rolling upgrade from a release to this working tree. Takes a few minutes and needs the Git history.
#     verification/system-tests/with-release.sh [commit]      by default the one before this version in docs/run/upgrade.md
set -e
cd "$(dirname "$0")/../.."
# The first line of the table is this version.
release=${1:-$(sed -n '/^## Releases/,$p' docs/run/upgrade.md | grep '^| [0-9]' | sed -n '2s/.*`\(.*\)`.*/\1/p')}
built=$PWD/verification/system-tests/target/release-$release
if [ ! -d "$built/cli/target/tailrace/lib" ]; then
    mkdir -p "$built"
    git archive "$release" | tar -x -C "$built"
    (cd "$built" && mvn -q -Dquick package -DskipTests -pl cli -am)
fi
mvn -Dquick -pl verification/system-tests -am test -Dtest=RollingUpgradeTest -Dsurefire.failIfNoSpecifiedTests=false \
    -Dtailrace.release="$built/cli/target/tailrace/lib"
