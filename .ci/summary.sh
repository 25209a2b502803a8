# Prints what a run of .ci/run has checked, and what it has not.
#
# shellcheck shell=bash disable=SC2154  # jobs.sh and selection.sh set the variables

# Arguments: a step, and a pattern for the outcomes to count.
count_tests() { grep -cE "^($2)"$'\t' "$work/$1.tests" || true; }

# Takes the run's exit code so far. Fails if the run has failed.
print_summary() {
    local name
    printf '\n== Summary after %s s\n' $SECONDS
    print_row step result seconds tests
    for name in "${step_names[@]}"; do
        [ "${result[$name]}" = 'next tier' ] || print_step "$name"
    done
    print_remainder
    print_totals "$1"
}

print_row() { printf '%-18s %-11s %7s  %s\n' "$@" | sed 's/ *$//'; }

print_step() {
    local seconds='' tests=''
    if [ "${result[$1]}" != 'not reached' ] && [ -f "$work/$1.seconds" ]; then seconds=$(<"$work/$1.seconds"); fi
    if [ -s "$work/$1.tests" ]; then
        tests="$(count_tests "$1" passed) passed, $(count_tests "$1" failed) failed, $(count_tests "$1" 'skipped|left out') skipped"
    fi
    print_row "$1" "${result[$1]}" "$seconds" "$tests"
    awk '!seen[$0]++ { print "    " $0 }' "$work/$1.notes"
    awk -F '\t' '$1 != "passed" && !seen[$0]++ { print "    " $1 " " $2 ": " substr($3, 1, 200) }' "$work/$1.tests"
}

# Prints the names of the steps whose result matches the pattern, each after a blank.
steps_with() {
    local name
    for name in "${step_names[@]}"; do
        [[ ! ${result[$name]} =~ $1 ]] || printf ' %s' "$name"
    done
}

print_remainder() {
    local unfinished next_tier name variables=''
    for name in CI BASE_IMAGES JSON_SCHEMA_SUITE; do
        [ -z "${!name:-}" ] || variables+=$(printf '%s=%q ' "$name" "${!name}")
    done
    unfinished=$(steps_with 'failed|stopped|not reached|skipped')
    next_tier=$(steps_with 'next tier')
    if [ -n "$unfinished" ] && [ -z "$module" ]; then echo "To continue: $variables.ci/run$unfinished$test_options"; fi
    if [ -n "$next_tier" ]; then
        echo "Left to .ci/run release:$next_tier" | fold -s -w 120
    else
        echo 'No step is left to another tier.'
    fi
}

# Counts each test and each step once. A step of the next tier does not count as skipped.
print_totals() {
    local name passed=0 failed=0 skipped=0 unfinished=0
    for name in "${step_names[@]}"; do
        passed=$((passed + $(count_tests "$name" passed)))
        failed=$((failed + $(count_tests "$name" failed)))
        skipped=$((skipped + $(count_tests "$name" 'skipped|left out')))
        case ${result[$name]} in
            passed) passed=$((passed + 1)) ;;
            failed) failed=$((failed + 1)) ;;
            skipped | 'left out') skipped=$((skipped + 1)) ;;
            'next tier') ;;
            *) unfinished=$((unfinished + 1)) ;;
        esac
    done
    if ((failed == 0 && ($1 != 0 || unfinished > 0))); then
        echo 'The run ended early, although no step failed. See the output above.'
        failed=1
    fi
    echo "$passed passed, $failed failed, $((skipped + unfinished)) skipped"
    [ $failed -eq 0 ]
}

# Prints the tests that failed in this run. Maven names them before its summary, far from the end of the output.
print_failed_tests() {
    local report
    find . -name node_modules -prune -o -path '*/surefire-reports/*.txt' ! -name '*-output.txt' -newer "$work/started" -print |
        while read -r report; do
            grep -A 8 -E '<<< (FAILURE|ERROR)!$' "$report" || continue
            # A server that ends itself gives its reason only in the log.
            grep -s -m 3 -A 1 ' ERROR ' "${report%.txt}-output.txt" | cut -c 1-400 || true
        done || true
}
