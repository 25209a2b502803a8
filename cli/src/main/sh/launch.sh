# Functions that find Java and start Tailrace, from a checkout or a package. The caller sets:
#
#   home     the root of the checkout or package
#   lib      the directory of the jars
#
# shellcheck shell=sh disable=SC2119,SC2120,SC2154,SC3067  # the caller sets these variables; dash, bash and BusyBox have test -O

min_java=25

say() { printf '%s\n' "$*" >&2; }

die() {
    say "$@"
    exit 3
}

case $home in
    *:*) die "Tailrace cannot run from $home: Java splits a class path at the colon. Move it to another directory." ;;
esac

on_macos() { [ "$(uname -s)" = Darwin ]; }

# Prints the feature release: 25 for "25.0.1", 8 for "1.8.0". Prints nothing if the argument is not a JVM.
java_version() {
    # Reading the release file saves starting a JVM. A wrapper script has no such file.
    binary=$(readlink -f "$1" 2>/dev/null) || binary=$1
    release=$(sed -n 's/^JAVA_VERSION="\(1\.\)\{0,1\}\([0-9]*\).*/\2/p' "${binary%/bin/java}/release" 2>/dev/null) || true
    if [ -n "$release" ]; then
        printf '%s\n' "$release"
        return
    fi
    "$1" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.specification\.version = \(1\.\)\{0,1\}\([0-9]*\).*/\2/p'
}

java_home_of() {
    "$1" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.home = \(.*\)/\1/p'
}

# Prints "<version> <path>" of the first Java that is new enough. The argument "jdk" also requires a compiler.
find_java() {
    for candidate in \
        "${JAVA_HOME:+$JAVA_HOME/bin/java}" \
        "$(command -v java 2>/dev/null || true)" \
        /usr/lib/jvm/*/bin/java \
        /usr/java/*/bin/java \
        /opt/java/*/bin/java \
        /opt/homebrew/opt/openjdk*/bin/java \
        /usr/local/opt/openjdk*/bin/java \
        /Library/Java/JavaVirtualMachines/*/Contents/Home/bin/java \
        "${HOME:-/nonexistent}"/.sdkman/candidates/java/*/bin/java; do
        if [ -z "$candidate" ] || [ ! -x "$candidate" ]; then
            continue
        fi
        version=$(java_version "$candidate")
        if [ -z "$version" ] || [ "$version" -lt $min_java ]; then
            continue
        fi
        if [ "${1:-}" = jdk ] && [ ! -x "$(java_home_of "$candidate")/bin/javac" ]; then
            continue
        fi
        printf '%s %s\n' "$version" "$candidate"
        return 0
    done
    return 1
}

# Prints the given JVM options without those that the user's own replace. The JVM reads JAVA_TOOL_OPTIONS and JDK_JAVA_OPTIONS before the
# command line, so the default heap size would override the user's. Selecting two collectors is an error.
not_replaced() {
    # shellcheck disable=SC2086  # turns tabs and line breaks into spaces
    users=$(set -f && printf ' %s ' ${TAILRACE_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} ${_JAVA_OPTIONS:-} | tr -d "\"'")
    for option; do
        case $option in
            -Xmx*) case $users in *' -Xmx'* | *' -XX:MaxHeapSize='* | *' -XX:MaxRAMPercentage='*) continue ;; esac ;;
            # An initial heap above the user's maximum is an error. A file of options may state one too.
            -Xms*) case $users in *' -Xm'[snx]* | *' -m'[sx][0-9]* | *HeapSize=* | *' -XX:'*RAM* | *' @'* | *' -XX:VMOptionsFile='* | *' -XX:Flags='*) continue ;; esac ;;
            -XX:+Use*GC) case $users in *'+UseG1GC '* | *'+UseZGC '* | *'+UseParallelGC '* | *'+UseSerialGC '* | *'+UseShenandoahGC '* | *'+UseEpsilonGC '*) continue ;; esac ;;
        esac
        printf '%s ' "$option"
    done
}

# Java decodes arguments, variables and file names in the locale's charset, which is ASCII in the POSIX locale
# (cron, env -i). On macOS, Java always uses UTF-8.
use_utf8() {
    on_macos && return
    case $(locale charmap 2>/dev/null) in
        ANSI_X3.4-1968 | US-ASCII | ASCII)
            LC_ALL=C.UTF-8
            export LC_ALL
            ;;
    esac
}

no_java() {
    say "Tailrace needs $1, version $min_java or newer. None was found in JAVA_HOME, PATH or the usual directories."
    if on_macos; then
        die "Install one, for example:  brew install openjdk"
    else
        die "Install one, for example:  apt-get install openjdk-25-jdk-headless   (Debian 13, Ubuntu), or Eclipse Temurin"
    fi
}

# The program name for help examples: the bare name if the launcher is on the PATH.
called=$0
if [ "$(command -v "${0##*/}" 2>/dev/null || true)" = "$0" ]; then
    called=${0##*/}
fi

# Java silently ignores a missing class path entry, which would leave commands without their handlers.
check_class_path() {
    rest=${TAILRACE_CLASSPATH:-}:
    while [ -n "$rest" ]; do
        entry=${rest%%:*}
        rest=${rest#*:}
        case $entry in
            '*') path=. ;;
            */'*') path=${entry%'*'} ;;
            *) path=$entry ;;
        esac
        if [ -n "$entry" ] && [ ! -e "$path" ]; then
            die "TAILRACE_CLASSPATH names $entry, which does not exist."
        fi
    done
}

# Prints a checksum that changes when a jar or Java is replaced. The JVM's own check is not enough: it compares sizes and
# modification times, and all packages have the same modification times.
installation_checksum() {
    if on_macos; then
        files=$(/usr/bin/stat -L -f '%N %i %z %Fc' "$java" "$lib"/*.jar) || return 1
    else
        files=$(TZ=UTC LC_ALL=C stat -L -c '%n %i %s %z' "$java" "$lib"/*.jar) || return 1
    fi
    printf '%s' "$files" | cksum
}

# Sets cache to this installation's directory for class data, and creates it. The JVM executes what it finds there, so
# this fails unless only the user can write to it.
open_cache() {
    base=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
    # The JVM interprets colons and percent signs in these paths.
    case $base in '' | [!/]* | *[:%]*) return 1 ;; esac
    caches=$base/tailrace-classes
    for directory in "$base" "$caches"; do
        # Under sudo, HOME can be another user's.
        [ -d "$directory" ] || { [ -O "${directory%/*}" ] && mkdir -m 700 "$directory"; } || return 1
        [ -O "$directory" ] || return 1
    done
    exposed=$(find -H "$base" "$caches" -prune \( -perm -020 -o -perm -002 \)) && [ -z "$exposed" ] || return 1
    installation=$(printf '%s' "$java:$lib" | cksum) && checksum=$(installation_checksum) || return 1
    cache=$caches/${installation%% *}-${checksum%% *}
    if [ ! -d "$cache" ]; then
        find "$caches"/*-* -prune \( -name "${installation%% *}-*" -o -mtime +30 \) ! -name "${cache##*/}" -exec rm -rf {} +
        mkdir -m 700 "$cache"
    fi
    [ -O "$cache" ]
}

# Builds one archive from all class lists. The last line of a list can be incomplete, and ids hold only within a list.
build_archive() {
    cd "$cache" || return
    for list in ./*.classes; do
        sed -e '$d' -e '/ source: /d' -e 's/ id: .*//' "$list"
    done | awk '!seen[$0]++' >"$$.list"
    nice "$java" -Xshare:dump -Xmx512m "$native_access" "-XX:SharedClassListFile=$$.list" "-XX:SharedArchiveFile=$$.jsa" \
        -cp "$lib/*" && mv -f "$$.jsa" classes.jsa
    rm -f "$$.list" "$$.jsa"
}

# Marks the lists of successful runs for the archive. Fails if there is no new one.
adopt_lists() {
    adopted=false
    for list in "$cache"/*.new; do
        [ -f "$list" ] && mv -f "$list" "${list%.new}.classes" && adopted=true
    done
    $adopted
}

# Builds the archive as soon as this run has handed over its list, so that the next start already has it.
build_archive_when_listed() {
    while kill -0 $$ && [ ! -f "$cache/$verb.new" ] && [ ! -f "$cache/$verb.classes" ]; do
        sleep 1
    done
    rm -f "$class_list"
    adopt_lists && build_archive
}

# Prints the verb of a command line, which may begin with the configuration file.
verb_of() {
    case ${1:-} in
        -c | --config) printf '%s' "${3:-help}" ;;
        -c* | --config=*) printf '%s' "${2:-help}" ;;
        *) printf '%s' "${1:-help}" ;;
    esac
}

# Prepares class data sharing for the given command line, and sets archive, class_list and builder where they apply.
# The first successful run of a verb lists the classes that it loads; see ClassList.java. The next run adds them to the
# archive in a background process, which therefore cannot delay a verb or change its result.
share_classes() {
    # Agents and other JVM options can conflict with an archive.
    for option in ${TAILRACE_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} ${_JAVA_OPTIONS:-}; do
        case $option in -D* | -Xm*) ;; *) return ;; esac
    done
    verb=$(verb_of "$@")
    case " $* " in *' -h '* | *' --help '*) verb=help ;; esac
    # A service gets no archive, because the build's memory would count against the service's limit.
    case $verb in run | console | prove | *[!A-Za-z-]*) return ;; esac
    open_cache || return
    case $verb in
        dev | demo)
            # Each start verifies its whole archive, so the servers' classes would slow the short verbs.
            cache=$cache/servers
            [ -d "$cache" ] || mkdir -m 700 "$cache" || return
            ;;
    esac
    ! adopt_lists || builder=build_archive
    [ ! -f "$cache/classes.jsa" ] || archive=$cache/classes.jsa
    [ -f "$cache/$verb.classes" ] || [ ! -w "$cache" ] || class_list=$cache/$verb.$$
    case $verb in dev | demo) [ -z "$class_list" ] || builder=build_archive_when_listed ;; esac
}

# Replaces the shell with Tailrace.
launch() {
    found=$(find_java) || no_java 'Java'
    java=${found#* }
    version=${found%% *}

    # Services use the default collector and compilers. The others start faster with the serial collector and only C1.
    case $(verb_of "$@") in
        dev | demo)
            # With only C1 the code cache shrinks, and each growth of the metaspace costs a full collection.
            options='-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m -XX:MetaspaceSize=128m'
            ;;
        # G1 would shrink the heap in a backlog, and then collect it without a break.
        run) options='-Xms512m -Xmx512m -XX:+ExitOnOutOfMemoryError' ;;
        console) options='-Xmx512m -XX:+ExitOnOutOfMemoryError' ;;
        *) options='-Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1' ;;
    esac
    # This verb is for many dead letters, which both compilers together read a third sooner.
    case " $* " in *' dlq groups '*) options=${options% -XX:TieredStopAtLevel=1} ;; esac
    # The JVM warns about RocksDB's native library and Kafka's use of Unsafe to unmap files, unless these are allowed.
    native_access=--enable-native-access=ALL-UNNAMED
    options="$options $native_access --sun-misc-unsafe-memory-access=allow"
    # Tailrace replaces some final fields of Kafka's clients.
    if [ "$version" -ge 26 ]; then
        options="$options --enable-final-field-mutation=ALL-UNNAMED"
    fi
    terminal=false
    [ ! -t 1 ] || terminal=true
    use_utf8
    check_class_path

    archive='' class_list='' builder=''
    share_classes "$@" 2>/dev/null || true
    # Not in share_classes: the job would inherit the shell's saved standard error, and keep the caller's pipe open.
    if [ -n "$builder" ]; then
        (exec </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- && "$builder") &
    fi
    set -- io.tailrace.cli.Tailrace "$@"
    # The JVM ignores a damaged or unsuitable archive, but would log that to standard output.
    [ -z "$archive" ] || set -- "-XX:SharedArchiveFile=$archive" -XX:+VerifySharedSpaces -Xlog:disable "$@"
    [ -z "$class_list" ] || set -- "-XX:DumpLoadedClassList=$class_list" "-Dtailrace.class-list=$class_list" "$@"

    # Java expands the wildcard, not the shell.
    CLASSPATH="$lib/*${TAILRACE_CLASSPATH:+:$TAILRACE_CLASSPATH}"
    export CLASSPATH
    # shellcheck disable=SC2046,SC2086  # word splitting is intended
    exec "$java" $(not_replaced $options) "-Dtailrace.called=$called" "-Dtailrace.terminal=$terminal" ${TAILRACE_JAVA_OPTS:-} "$@"
}
