# Three members on one host. Clients: 127.0.0.1:2379, :22379, :32379.
# In the directory of a release:
#   docker build -t tenet:local .
#   docker compose up
x-member: &member
  image: tenet:local
  restart: unless-stopped
  stop_grace_period: 30s
  environment: &environment
    ETCD_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
    ETCD_INITIAL_CLUSTER_STATE: new
    ETCD_INITIAL_CLUSTER_TOKEN: tenet-compose
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380

services:
  n1:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n1
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n1:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://n1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/var/lib/tenet"]
  n2:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n2
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n2:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://n2:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/var/lib/tenet"]
  n3:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: n3
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n3:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://n3:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/var/lib/tenet"]

volumes:
  n1:
  n2:
  n3:
