# All long jobs, each area on a machine of its own. Together they would exceed one machine's time limit.
name: Long tests
on:
  workflow_call:
permissions:
  contents: read
jobs:
  areas:
    runs-on: ubuntu-24.04
    outputs:
      list: ${{ steps.read.outputs.list }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: read
        run: echo "list=$(./dev jobs | jq -Rnc '[inputs | split("\t") | select(.[1] == "long")[2]] | unique')" >>"$GITHUB_OUTPUT"
  long:
    needs: areas
    strategy:
      fail-fast: false
      matrix:
        area: ${{ fromJSON(needs.areas.outputs.list) }}
    uses: ./.github/workflows/test.yml
    with:
      name: long-${{ matrix.area }}
      command: ./dev tools && ./dev long ${{ matrix.area }}
