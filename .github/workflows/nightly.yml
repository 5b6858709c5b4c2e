name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # Contributors run only the long jobs of the area that they change.
  long:
    uses: ./.github/workflows/long.yml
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
