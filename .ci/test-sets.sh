# Divides the tests among the steps of .ci/run release, and says which checks concern a module.
#
# shellcheck shell=bash disable=SC2034,SC2154  # .ci/run sets release_steps, and uses long_steps

system=verification/system-tests/src/test/java/io/tailrace/system
proofs=verification/proof/src/test/java/io/tailrace/proof

# The step long-others has the tests that are in none of these folders, so a new test is always in a step.
declare -A long_folders=(
    [long-engine]=cdc-engine
    [long-router]=outbox-router
    [long-executor]=command-executor
    [long-proofs]="verification/proof $system/simulation"
    [long-guarantees]=$system/guarantees
    [long-operations]="operations $system/operations"
    [long-deployment]=$system/deployment
    [long-changes]="$system/disaster $system/compatibility"
)
mapfile -t long_steps < <(names_of "$release_steps" | grep '^long-')

# Reads names of files and folders, and prints the test files among and below them.
find_tests() {
    xargs sh -c 'find "$@" -name node_modules -prune -o -name target -prune -o -path "*/src/test/java/*Test.java" -print' find |
        sort -u
}

tests_of_step() {
    if [ "$1" = long-others ]; then
        comm -23 <(list_modules | find_tests) <(find_tests <<<"${long_folders[*]}")
    else
        find_tests <<<"${long_folders[$1]}"
    fi
}

# Prints the test files of the build whose paths match the pattern.
tests_named() { list_modules | find_tests | grep -E "$1"; }

# Prints a module's own tests, and those that other modules have for it.
tests_of_module() {
    local others=
    case $1 in
        cdc-engine) others="$proofs/EngineProofTest.java $proofs/StockResumeTest.java $system/guarantees $system/disaster $system/compatibility" ;;
        outbox-router) others="$proofs/router $system/guarantees $system/simulation $system/operations" ;;
        command-executor) others="$proofs/commands $proofs/deployments $system/guarantees $system/operations $system/deployment/WebServerRestartTest.java ${system%/*}/executor" ;;
        cli | operations) others="cli $system/operations $system/manual" ;;
        core/contract) others="$system/guarantees $system/compatibility" ;;
        core/formats) others=$(tests_named 'Contract|Registry|Encod|Receiver|BetweenServices|DocumentedCommands') ;;
        core/kafka | core/postgres) others="$system/guarantees $system/deployment $system/setups" ;;
        core/outbox-client) others="$system/simulation $system/compatibility $system/setups" ;;
        integrations/connect) others=$(tests_named 'Connect(or|Test)') ;;
        integrations/console) others=$(tests_named 'Console|Story') ;;
        integrations/migrations) others=$(tests_named Migrat) ;;
        integrations/jackson3) others=$system/deployment/PayloadCodecTest.java ;;
        integrations/opentelemetry) others=$(tests_named Tracing) ;;
        integrations/runtime) others="cli $system/deployment" ;;
        integrations/spring/*) others=integrations/spring ;;
        verification/proof) others=$(tests_named /Prove) ;;
    esac
    # The rules of the repository and the reference pages concern every module.
    find_tests <<<"$1 $others $system/repository $system/surface"
}

# Prints the steps that check a module from outside.
steps_of_module() {
    case $1 in
        cdc-engine | outbox-router) echo demo examples testcontainers upgrade ;;
        command-executor | core/contract | core/outbox-client) echo demo examples upgrade ;;
        cli | integrations/local-servers | deploy/packages) echo demo containers packages ;;
        core/formats) echo examples packages schema-suite ;;
        integrations/console) echo examples browser ;;
        integrations/connect) echo packages ;;
        integrations/spring/starter-test) echo examples testcontainers ;;
        integrations/*) echo examples ;;
        verification/test-kit) echo testcontainers ;;
    esac
}

# Reads names of test files, and runs all their tests at full size. Arguments go to Maven.
run_long_tests() {
    local classes
    classes=$(sed 's|.*/src/test/java/||' | paste -sd , -)
    [ -n "$classes" ] || { echo 'No test is selected. Correct .ci/test-sets.sh.' >&2 && return 1; }
    mvn -T2 verify -Plong "-Dtest=$classes" -Dsurefire.failIfNoSpecifiedTests=false "$@"
}
