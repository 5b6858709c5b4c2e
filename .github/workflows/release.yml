# A tag such as v2026.1.0 makes a release. packaging/README.md says which variables and secrets publish it further.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/test.yml
    with:
      name: gate
      command: .ci/run
  long:
    uses: ./.github/workflows/long.yml
  platforms:
    uses: ./.github/workflows/platforms.yml
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:trixie
      # The tests make namespaces and mounts. Overlay mounts need directories that are not on an overlay themselves.
      options: --privileged --init --volume /tmp
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl gcc git libc6-dev libicu76 libatomic1 gcc-aarch64-linux-gnu libc6-dev-arm64-cross rpm
      - uses: actions/checkout@v5
        with:
          # The version and the tests of upgrades need the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/machine
      - run: ./dev release
        env:
          TENET_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}
      - name: The release has the version of the tag
        run: test -e "artifacts/release/tenet-${GITHUB_REF_NAME#v}-linux-x64.tar.gz"
      - name: Install it in each way
        run: ./dev tools && TENET_RELEASE=$PWD/artifacts/release ./dev installs
      # An artifact loses the modes of files, and a tar file keeps them.
      - run: tar -cf release.tar -C artifacts release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release.tar
  publish:
    needs: [gate, long, platforms, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: tar -xf release.tar --strip-components=1
      - name: Files
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check --quiet SHA256SUMS
          mapfile -t files < <(cut -d' ' -f3 SHA256SUMS)
          prerelease=$([[ $GITHUB_REF_NAME == *-* ]] && echo true || echo false)
          # The job may run again after a later step has failed.
          gh release view "$GITHUB_REF_NAME" >/dev/null ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$prerelease" --notes "CHANGELOG.md leads to the notes of this release." SHA256SUMS "${files[@]}"
      - uses: actions/setup-dotnet@v5
        if: vars.NUGET_SOURCE
        with:
          dotnet-version: "11.0"
      - name: NuGet packages
        if: vars.NUGET_SOURCE
        env:
          SOURCE: ${{ vars.NUGET_SOURCE }}
          KEY: ${{ secrets.NUGET_API_KEY }}
        # A tool cannot be installed before the packages of its platforms are there, so those go first.
        run: |
          for package in packages/*.{any,linux-x64,linux-arm64}.*.nupkg packages/*.nupkg; do
            dotnet nuget push "$package" --source "$SOURCE" --api-key "$KEY" --skip-duplicate
          done
      - uses: docker/setup-qemu-action@v3
        if: vars.IMAGE_REPOSITORY
      - uses: docker/setup-buildx-action@v3
        if: vars.IMAGE_REPOSITORY
      - name: Images
        if: vars.IMAGE_REPOSITORY
        env:
          REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          IMAGE_USER: ${{ secrets.IMAGE_USER }}
          IMAGE_PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
        run: |
          docker login "${REPOSITORY%%/*}" --username "$IMAGE_USER" --password-stdin <<<"$IMAGE_PASSWORD"
          version=${GITHUB_REF_NAME#v}
          for image in "tenet $REPOSITORY:$version" "etcd $REPOSITORY/etcd:3.7.1-$version"; do
            read -r target name <<<"$image"
            docker buildx build --push --target "$target" --platform linux/amd64 --build-arg RID=linux-x64 --tag "$name-amd64" .
            docker buildx build --push --target "$target" --platform linux/arm64 --build-arg RID=linux-arm64 --tag "$name-arm64" .
            docker buildx imagetools create --tag "$name" "$name-amd64" "$name-arm64"
          done
