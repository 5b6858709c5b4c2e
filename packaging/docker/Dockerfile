# Two images of a member and its tools. Build them in the directory of a release, which has this file and the folder linux-x64:
#   docker build -t tenet:local .
#   docker build --target etcd -t tenet/etcd:3.7.1 .
# For ARM add --build-arg RID=linux-arm64. The second tag is etcd's version, because kubeadm reads it.
FROM debian:trixie-slim AS base
# libssl: TLS. ca-certificates: certificates that clients and peers are checked against by default.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libssl3t64 && rm -rf /var/lib/apt/lists/*

FROM base AS programs
ARG RID=linux-x64
COPY ${RID}/tenet ${RID}/tenetctl ${RID}/tenetutl /usr/local/bin/
COPY ${RID}/LICENSE ${RID}/THIRD-PARTY-NOTICES.txt ${RID}/sbom.cdx.json /usr/share/tenet/
EXPOSE 2379 2380

# Takes the place of etcd's image. It sets no variable, flag, user or entry point, because manifests that were written for etcd expect none.
FROM programs AS etcd
RUN mkdir /var/lib/etcd && ln -s tenet /usr/local/bin/etcd && ln -s tenetctl /usr/local/bin/etcdctl && ln -s tenetutl /usr/local/bin/etcdutl
WORKDIR /var/lib/etcd
CMD ["/usr/local/bin/etcd"]

FROM programs AS tenet
RUN useradd --system --uid 2379 --no-create-home --shell /usr/sbin/nologin tenet && install -d -m 0700 -o tenet /var/lib/tenet
USER tenet
WORKDIR /var/lib/tenet
# Not ETCD_DATA_DIR: a member refuses to start with that variable and --data-dir.
ENV TENET_DEFAULT_DATA_DIR=/var/lib/tenet
# Address space for the heap (128 GiB), which costs no memory. The runtime's default is too little for a pod whose limit is raised a lot.
ENV DOTNET_GCRegionRange=2000000000
VOLUME /var/lib/tenet
# Process 1 ends with 0 after SIGTERM; a leader hands over first.
STOPSIGNAL SIGTERM
# With authentication, the member refuses the read only after a quorum has confirmed it. So that refusal shows health too.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD tenetctl endpoint health || tenetctl get health 2>&1 | grep -q 'user name is empty'
# The port opens unless flags, variables or a file say otherwise. Not in ENV: a container with its own entry point listens on localhost.
ENTRYPOINT ["env", "TENET_DEFAULT_CLIENT_PORT=2379", "tenet"]
CMD []
