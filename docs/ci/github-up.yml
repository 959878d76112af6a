# .github/workflows/cluster.yml: fails while the cluster differs from its directory, or while fixes are waiting.
# It changes nothing. An admin answers a failure with the command that the job names.
name: cluster

# Pull requests are left out on purpose: their code would run beside the runner's identity, in the nodes' network.
on:
  push:
    branches: [main]
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  DIRECTORY: prod
  IDENTITY: /etc/strongroom/ci.key # the private key of a reader: imagebuild init --reader ci=ci.pub

jobs:
  plan:
    # The runner reaches the nodes, has the admins' release of imagebuild, and has the packages in docs/ci/Containerfile.
    runs-on: [self-hosted, linux]
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        flag: ["", --update]
    steps:
      - uses: actions/checkout@v5

      - name: Compare
        env:
          FLAG: ${{ matrix.flag }}
        run: |
          status=0
          imagebuild up "$DIRECTORY" --identity "$IDENTITY" --dry-run ${FLAG:+"$FLAG"} >>"$GITHUB_STEP_SUMMARY" || status=$?
          case $status in
            0) echo "There is nothing to do." ;;
            2) echo "::error::Steps are waiting. Run: imagebuild up $DIRECTORY $FLAG" ;;
            3) echo "::error::The cluster waits for people. Run: imagebuild status $DIRECTORY" ;;
            *) echo "::error::The comparison has failed." ;;
          esac
          exit "$status"
