#!/usr/bin/env bash
# Sums up the result files below a directory: what failed, what was skipped and why, and a last line "N passed, N failed, N skipped".
# Fails if a test failed, or if none passed.
#   usage: eng/test-report.sh DIRECTORY [ALLOWED-SKIPS [KINDS]]
#   ALLOWED-SKIPS   also fail on a skip whose reason has none of this file's lines in it
#   KINDS           also fail unless a test of each kind passed. A line has a name and the start of its tests' full names
set -euo pipefail
results=${1:?usage: eng/test-report.sh DIRECTORY [ALLOWED-SKIPS [KINDS]]}

# Each <UnitTestResult> is one test. The summaries in the same files do not count skipped tests.
{ find "$results" -name '*.trx' -exec cat {} + 2>/dev/null || true; } | awk -v allowedFile="${2:-}" -v kindsFile="${3:-}" '
  function between(text, from, to,    start) {
    if (!(start = index(text, from))) return ""
    text = substr(text, start + length(from))
    text = substr(text, 1, index(text, to) - 1)
    gsub(/&quot;/, "\"", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text); gsub(/&amp;/, "\\&", text)
    return text
  }
  function isAllowed(reason,    part) {
    for (part in allowed) if (index(reason, part)) return 1
    return allowedFile == ""
  }
  BEGIN {
    while (allowedFile != "" && (getline line < allowedFile) > 0) if (line ~ /^[^#]/) allowed[line]
    while (kindsFile != "" && (getline line < kindsFile) > 0) if (line ~ /^[^#]/) { split(line, words); absent[words[1]] = words[2] }
    RS = "<UnitTestResult "
  }
  NR > 1 {
    name = between($0, "testName=\"", "\"")
    outcome = between($0, " outcome=\"", "\"")
    if (outcome == "Passed") {
      passed++
      for (kind in absent) if (index(name, absent[kind]) == 1) ran[kind]
    } else if (outcome == "NotExecuted") {
      skipped++
      reason = between($0, "<Message>", "</Message>")
      if (!skips[reason]++) example[reason] = name
    } else {
      failed++
      print "failed: " name
    }
  }
  END {
    for (reason in skips) {
      printf "skipped %d: %s\n", skips[reason], reason
      if (!isAllowed(reason)) { printf "  This skip is not in %s. An example: %s\n", allowedFile, example[reason]; wrong = 1 }
    }
    for (kind in absent) if (!(kind in ran)) { printf "no test of the kind \"%s\" passed (%s)\n", kind, absent[kind]; wrong = 1 }
    if (!passed) print "no test passed"
    printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
    exit wrong || failed || !passed
  }'
