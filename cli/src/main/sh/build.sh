# Functions that find Maven and build a module in a checkout. The caller sets:
#
#   home     the root of the repository
#   module   the module to build
#   lib      the directory of the built jars
#   stamp    a marker file in lib, so that it is deleted together with the jars
#
# shellcheck shell=sh disable=SC2154  # the caller sets these variables

# shellcheck source=cli/src/main/sh/launch.sh
. "$home/cli/src/main/sh/launch.sh"

min_maven=3.10

find_maven() {
    for candidate in \
        "$(command -v mvn 2>/dev/null || true)" \
        "${MAVEN_HOME:+$MAVEN_HOME/bin/mvn}" \
        "${M2_HOME:+$M2_HOME/bin/mvn}" \
        /usr/share/maven/bin/mvn \
        /opt/maven/bin/mvn \
        /opt/homebrew/bin/mvn \
        /usr/local/bin/mvn \
        "${HOME:-/nonexistent}"/.sdkman/candidates/maven/current/bin/mvn; do
        if [ -z "$candidate" ] || [ ! -x "$candidate" ]; then
            continue
        fi
        version=$("$candidate" -v 2>/dev/null | sed -n 's/.*Apache Maven \([0-9]*\)\.\([0-9]*\).*/\1 \2/p')
        major=${version%% *}
        minor=${version##* }
        [ -n "$version" ] || continue
        if [ "$major" -gt 3 ] || { [ "$major" -eq 3 ] && [ "$minor" -ge 10 ]; }; then
            printf '%s\n' "$candidate"
            return 0
        fi
    done
    return 1
}

no_maven() {
    say "Tailrace is built by Maven, version $min_maven or newer. None was found in PATH or the usual directories."
    if on_macos; then
        die "Install it, for example:  brew install maven"
    else
        die "Install it, for example:  sdk install maven   (SDKMAN)"
    fi
}

# Directories are checked too, because only their timestamps reveal a deleted file.
is_built() {
    [ -f "$stamp" ] || return 1
    changed=$(cd "$home" && find pom.xml .mvn ./*/pom.xml ./*/src/main core/*/pom.xml core/*/src/main \
        integrations/*/pom.xml integrations/*/src/main verification/*/pom.xml verification/*/src/main \
        -newer "$stamp" -print 2>/dev/null | head -n 1)
    [ -z "$changed" ]
}

# Sets JAVA_HOME, found and maven.
find_build_tools() {
    found=$(find_java jdk) || no_java 'a JDK'
    JAVA_HOME=$(java_home_of "${found#* }")
    export JAVA_HOME
    maven=$(find_maven) || no_maven
}

# Builds the module and its dependencies. Arguments go to Maven.
# shellcheck disable=SC2120
build() {
    for place in "$home/$module" "$home/$module/target"; do
        if [ -e "$place" ] && [ ! -w "$place" ]; then
            die "Tailrace must be built first, and this user cannot write to $place. Run it once as the owner, or use a copy of your own."
        fi
    done
    find_build_tools
    log=$(mktemp "${TMPDIR:-/tmp}/tailrace-build.XXXXXX")
    if [ -d "$lib" ] && ! is_built; then
        say "Building $module again with $maven and JDK ${found%% *}: the sources have changed."
    else
        say "Building $module with $maven and JDK ${found%% *}; the first build downloads libraries and takes a few minutes."
    fi
    started=$(date +%s)
    # Take the timestamp first, so that a file saved during the build triggers another build.
    before=$log.before
    : >"$before"
    if ! (cd "$home" && "$maven" -B -q -ntp -Dquick -Dmaven.test.skip=true -pl "$module" -am "$@" package) >"$log" 2>&1; then
        cat "$log" >&2
        rm -f "$before"
        die "The build failed; its output is above and in $log."
    fi
    mv -f "$before" "$stamp"
    rm -f "$log"
    say "Built in $(($(date +%s) - started)) s."
}
