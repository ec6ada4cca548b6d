name: Check

on: [pull_request, workflow_call]

permissions:
  contents: read

concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    # This is Debian 13 with git. build.sh runs as root there, and installs the rest.
    container:
      image: buildpack-deps:trixie-scm
      # Some tests wait for orphaned processes to disappear, so something must reap them.
      options: --init
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ./build.sh test
