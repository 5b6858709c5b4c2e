# Builds the programs on Windows, macOS and Linux for ARM, and uses them there.
name: Platforms
on:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  smoke:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: windows-2025, platform: win-x64}
          - {os: macos-15, platform: osx-arm64}
          - {os: ubuntu-24.04-arm, platform: linux-arm64}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version-file: src/Tenet.Console/package.json
      - run: for program in tenet tenetctl tenetutl; do dotnet publish "apps/$program" -c Release -r ${{ matrix.platform }} -o artifacts/programs; done
      - run: eng/smoke.sh artifacts/programs
