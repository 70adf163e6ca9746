# Attaches the programs and the Debian packages to the release of a tag.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  linux:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The package needs at least the C library that it was built with, so this is the oldest Debian that it serves.
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: apt-get update && tests/package
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: target/packages/quorate*
          if-no-files-found: error
  macos:
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v7
      - run: |
          rustup toolchain install 1.100 --profile minimal
          cargo +1.100 build --release --locked
          target/release/quorate run network-maintenance --sim --yes
          cp target/release/quorate "quorate-$(uname -m)-macos"
      - uses: actions/upload-artifact@v7
        with:
          name: macos
          path: quorate-*-macos
          if-no-files-found: error
  publish:
    needs: [linux, macos]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: |
          sha256sum quorate* >SHA256SUMS
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes."
          gh release upload "$GITHUB_REF_NAME" --clobber ./*
