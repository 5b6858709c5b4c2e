name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    uses: ./.github/workflows/test.yml
    with:
      name: long
      command: ./dev long
  # Each night has another seed. A failure prints the command that repeats it.
  fuzz:
    uses: ./.github/workflows/test.yml
    with:
      name: fuzz
      command: ./dev fuzz --count 200000 --seed ${{ github.run_number }}
  platforms:
    uses: ./.github/workflows/platforms.yml
