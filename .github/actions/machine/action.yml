name: Prepare the machine
description: Installs what the gate and a release need into a container of Debian, after the checkout.
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v5
      with:
        global-json-file: global.json
    - uses: actions/setup-node@v6
      with:
        node-version-file: src/Tenet.Console/package.json
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
        post-cleanup: none
    - name: Trust the checkout, which belongs to another user
      shell: bash
      run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - name: Get the published cases of Raft
      shell: bash
      run: |
        git clone --quiet https://github.com/etcd-io/raft /tmp/raft
        git -C /tmp/raft checkout --quiet cdfbeed
        echo TENET_RAFT_TESTDATA=/tmp/raft >>"$GITHUB_ENV"
    # The node of the chart's tests makes cgroups. A cgroup that passes its controllers on may have no process.
    - name: Pass on the controllers of the container's cgroup
      shell: bash
      run: |
        cd /sys/fs/cgroup
        [[ -w cgroup.subtree_control ]] || exit 0
        mkdir steps
        for process in $(<cgroup.procs); do echo "$process" >steps/cgroup.procs || true; done
        sed -E 's/\w+/+&/g' cgroup.controllers >cgroup.subtree_control || echo "::warning::the chart's tests cannot run"
