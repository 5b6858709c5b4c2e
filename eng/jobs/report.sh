# shellcheck shell=bash disable=SC2154
# Reads the result files of dotnet test.

# list_tests FOLDERS...: a line for each test, with tabs: outcome, seconds, name, and the reason of a skip.
# The summaries in the same files do not count skipped tests.
list_tests() {
  find "$@" -name '*.trx' -exec cat {} + | awk '
    function between(text, from, to,    start) {
      if (!(start = index(text, from))) return ""
      text = substr(text, start + length(from))
      text = substr(text, 1, index(text, to) - 1)
      gsub(/&quot;/, "\"", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text); gsub(/&amp;/, "\\&", text); gsub(/[\t\n]/, " ", text)
      return text
    }
    BEGIN { RS = "<UnitTestResult " }
    NR > 1 {
      outcome = between($0, " outcome=\"", "\"")
      split(between($0, " duration=\"", "\""), took, ":")
      reason = outcome == "NotExecuted" ? between($0, "<Message>", "</Message>") : ""
      printf "%s\t%d\t%s\t%s\n", outcome, 3600 * took[1] + 60 * took[2] + took[3], between($0, "testName=\"", "\""), reason
    }'
}

# judge_tests ALLOWED-SKIPS FAULT: reads those lines. FAULT says what was wrong with the test process. Both may be empty.
judge_tests() {
  awk -F '\t' -v allowedFile="$1" -v fault="$2" '
    function fail(text) { failed++; print "failed: " text }
    function isAllowed(reason,    part) {
      for (part in allowed) if (index(reason, part)) return 1
      return allowedFile == ""
    }
    BEGIN { while (allowedFile != "" && (getline line < allowedFile) > 0) if (line ~ /^[^#]/) allowed[line] }
    $1 == "Passed" { passed++; next }
    $1 != "NotExecuted" { fail($3); next }
    isAllowed($4) { skipped++; next }
    { fail($3 " was skipped, and " allowedFile " does not list its reason: " $4) }
    END {
      if (!failed && fault != "") fail(fault)
      if (!failed && !passed && allowedFile != "") fail("no test passed")
      printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
      exit failed > 0
    }'
}

# Adds up lines of the form "N passed, N failed, N skipped". Fails if a test failed, or if none passed.
add_up() { awk '{ passed += $1; failed += $3; skipped += $5 } END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit failed || !passed }'; }

# sum_of JOB: a job that left no verdict has failed.
sum_of() { tail -1 "$results/$1/passed" 2>/dev/null || tail -1 "$results/$1/failed" 2>/dev/null || echo '0 passed, 1 failed, 0 skipped'; }

# report JOBS...: the slowest tests, the skips, the failures, and last the sum.
report() {
  local job tests
  tests=$(list_tests "${@/#/$results/}")
  echo
  sort -t $'\t' -k2,2nr <<<"$tests" | awk -F '\t' 'NR <= 10 && $2 > 0 { printf "slow: %3d s  %.170s\n", $2, $3 }'
  awk -F '\t' '$1 == "NotExecuted" { count[$4]++ } END { for (reason in count) printf "skipped %d: %s\n", count[reason], reason }' <<<"$tests" | sort -k2,2nr
  for job in "$@"; do
    [[ ! -e $results/$job/passed ]] || continue
    echo "The job $job failed. Its output is in $results/$job/log."
    sed -e '$d' -e 's/^/  /' "$results/$job/failed" || true
  done
  echo "The run took $((SECONDS / 60)) min $((SECONDS % 60)) s."
  for job in "$@"; do sum_of "$job"; done | add_up
}
