# Makes the files of a release, and keeps them with the run. It publishes nothing.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/in-debian ./dev release "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: barnabas-${{ runner.arch }}
          path: build/debian/dist
          if-no-files-found: error
