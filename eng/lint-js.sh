#!/usr/bin/env bash
# Checks JavaScript: all of it with ESLint, and all but tests with tsc, which reads the types in JSDoc comments. Needs Node.js 26 and npm.
#   usage: eng/lint-js.sh [FILE ...]      (default: every file, committed or not)
set -euo pipefail
named=()
for file in "$@"; do named+=("$(realpath "$file")"); done
cd -P "$(dirname "$0")/.."
((${#named[@]} > 0)) || named=('*.js' '*.mjs')

# These are older than this check and stay outside it.
older=(
  src/Tenet.Console/Pages/{api,bytes,cluster,diff,dom,json,leases,live,main,rights,sign-in,users,virtual-list}.js
  src/Tenet.Console/Pages/{keys,key-actions,key-details,key-history,key-list,key-tree,chart}.js
  tests/Tenet.Interop.Tests/OtherClients/grpc_js.js
)
files=()
sources=()
while IFS= read -r -d '' file; do
  [[ -f $file && $file == *.*js && " ${older[*]} " != *" $file "* ]] || continue
  files+=("$file")
  [[ $file == tests/* || $file == eng/eslint.config.mjs ]] || sources+=("$file")
done < <(git ls-files -z --cached --others --exclude-standard -- "${named[@]}")
((${#files[@]} > 0)) || { echo "lint-js: none of these files is checked" >&2; exit 0; }

# The tools find the packages in a directory above the files, so they get a copy of the files there.
packages=$(node eng/npm-packages.mjs)
copy=$(mktemp -d "$packages/copy.XXXXXX")
trap 'rm -rf "$copy"' EXIT
tar -cf - --hard-dereference src/Tenet.Console eng "${files[@]}" | tar -xf - -C "$copy"
cd "$copy"
# An older file declares no types, and those that tsc would guess are wrong. So tsc gets only the names that the file exports.
for file in "${older[@]}"; do
  [[ -f $file ]] || continue
  sed -nE -e 's/^export (async )?(function\*?|const|let) (\w+).*/export declare const \3: any;/p' -e '/^export \{.*\} from /p' \
    -e 's/^export class (\w+).*/export declare class \1 { constructor(...all: any[]); [name: string]: any; static [name: string]: any }/p' \
    -e '$a export {};' "$file" >"${file%.js}.d.ts"
done

status=0
"$packages/node_modules/.bin/eslint" --config eng/eslint.config.mjs --max-warnings 0 "${files[@]}" | sed "s|$copy/||" || status=1
if ((${#sources[@]} > 0)); then
  "$packages/node_modules/.bin/tsc" --allowJs --checkJs --strict --noEmit --skipLibCheck --pretty false \
    --target esnext --module preserve --types node "${sources[@]}" || status=1
fi
exit $status
