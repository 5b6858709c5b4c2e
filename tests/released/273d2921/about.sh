# shellcheck shell=bash
# What the programs say of themselves.
says 'etcd Version: 3.' tenet --version
says 'API version: 3.' tenetctl version
says 'API version: 3.' tenetutl version
says Version tenetutl bbolt version
says --prefix tenetctl help get
says --data-dir tenetutl help defrag
says --endpoints tenetctl options
tenetctl completion bash >completions
tenetutl completion bash >>completions
bash -c 'source ./completions && complete -p tenetctl tenetutl'
exits 2 'not defined' tenet --no-such-flag
exits 1 'unknown command' tenetctl no-such-command
