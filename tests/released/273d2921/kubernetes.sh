# shellcheck shell=bash
# Kubernetes objects come back. A rollback needs the step of the release notes: --controllers-stopped, which this release did not have.
member 1
for key in namespaces/shop pods/shop/web; do printf 'k8s\0' | tenetctl put "/registry/$key"; done
before=$(revision)
tenetctl export -o objects.json
for way_back in "rollback /registry/ --to $before --yes --controllers-stopped" "rollback --all --to $before -y --keep-leased -w json --controllers-stopped" 'import objects.json --yes'; do
  is 2 tenetctl del /registry/ --prefix
  eval "tenetctl $way_back"
  tenetctl export | cmp - objects.json
done
