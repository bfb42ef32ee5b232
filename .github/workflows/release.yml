name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions: {}

env:
  TAG: ${{ github.ref_name }}
  REPOSITORY: ${{ github.repository }}

jobs:
  files:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/release files
      - uses: actions/upload-artifact@v7
        with:
          name: files
          path: build/published
          if-no-files-found: error

  image:
    needs: files  # so that no image is published for a release that cannot be built
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .ci/release image
        env:
          GH_TOKEN: ${{ github.token }}

  draft:
    needs: [files, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: files
          path: build/published
      - run: .ci/release draft
        env:
          GH_TOKEN: ${{ github.token }}
