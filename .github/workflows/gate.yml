name: Gate
on:
  push:
    branches: [main]
  pull_request:
concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/test.yml
    with:
      name: gate
      command: .ci/run
