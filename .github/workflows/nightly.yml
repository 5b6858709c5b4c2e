name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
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
  # Contributors run only the long jobs of the area that they change. All jobs together would exceed one machine's time limit.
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
  # Each night has other seeds. A failure prints the command that repeats it.
  simulator:
    uses: ./.github/workflows/test.yml
    with:
      name: simulator
      command: ./dev sim --seeds ${{ github.run_number }}0000..${{ github.run_number }}0999
  comparisons:
    uses: ./.github/workflows/test.yml
    with:
      name: comparisons
      command: ./dev sim --compare --seeds ${{ github.run_number }}0000..${{ github.run_number }}0999
  fuzz:
    uses: ./.github/workflows/test.yml
    with:
      name: fuzz
      command: ./dev fuzz --count 200000 --seed ${{ github.run_number }}
  soak:
    uses: ./.github/workflows/test.yml
    with:
      name: soak
      command: ./dev tools firewall clients && ./dev soak 60 --seed ${{ github.run_number }}
  platforms:
    uses: ./.github/workflows/platforms.yml
