# One command on a machine that can run all tests. The other workflows call this.
name: Test
on:
  workflow_call:
    inputs:
      name: {type: string, required: true}
      command: {type: string, required: true}
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:trixie
      # The tests make namespaces and mounts. Overlay mounts need directories that are not on an overlay themselves.
      options: --privileged --init --volume /tmp
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl gcc git libc6-dev libicu76 libatomic1
      - uses: actions/checkout@v5
        with:
          # The version and the tests of upgrades need the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/machine
      - run: bash -ec "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ inputs.name }}-results
          path: |
            artifacts/test-results
            artifacts/soak
