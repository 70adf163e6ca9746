# shellcheck shell=sh
mkdir -p node/nginx/sites node/nginx-extra node/app site/sites
echo a | tee conf site/main site/sites/one node/nginx/main node/nginx/sites/one >node/app/conf
# asked STEPS PATH…: prints the paths for which `changed` holds after the steps, in a run and in a dry run alike.
asked() {
    steps=$1
    shift
    printf 'on n1 <\n%s\nfor path in [%s] < if changed "$path" < note "HOLDS=$path;" > >\n>\n' "$steps" "$*" >it.runbook
    ends 0 run it --dry-run; dry=$(sed -n 's/.*HOLDS=\(.*\);.*/\1/p' said | xargs)
    ends 0 run it; found=$(sed -n 's/.*HOLDS=\(.*\);.*/\1/p' said | xargs)
    case $steps in try*) ;; *) equal "$dry" "$found" ;; esac
}
echo b >conf
asked 'copy "conf" to "node/nginx-extra/"; copy "site/main" to "node/app/conf"' node ./node/nginx-extra/ node/nginx-extra/conf node/nginx node/app
equal "$found" 'node ./node/nginx-extra/ node/nginx-extra/conf'
echo b >site/sites/one
asked 'copy "site/" to "node/nginx"' node/nginx node/nginx/main node/nginx/sites node/nginx/sites/one node/nginx/sites/two
equal "$found" 'node/nginx node/nginx/sites node/nginx/sites/one'
asked 'try < copy "conf" to "node/app/conf"; fail "no" >' node
equal "$found" ''

echo 'on n1 < copy "conf" to "node/app/conf"; locally < if changed < run "touch told" > > >' >it.runbook
ends 0 run it; rm told
no_leftovers

echo 'on n1 < copy "conf" to "/etc/one"; if changed "/etc/one/" < run "touch x" > >' >it.runbook
ends 0 plan it; says /etc/one/

checks() { printf '%s\n' "$2" >it.runbook; ends "$1" check it; [ "$1" = 0 ] || says never_changed; }
copy='copy "conf" to "/etc/app/conf"' handler='if changed < run "touch x" >'
checks 3 "on n1 < $copy >; on n1 < $handler >"
checks 3 "on n1 < $copy; on n2 < $handler > >"
checks 3 "on n1 < on n2 < $copy >; $handler >"
checks 3 "on n1 < $handler; $copy >"
checks 3 "verb handle() < $handler >; on n1 < $copy >; on n1 < handle >"
checks 3 "on n1 < $copy; if changed '/etc/ap' < run 'touch x' > >"
checks 3 "on n1 < install jq; if changed '/etc' < run 'touch x' > >"
checks 0 "on n1 < install jq; $handler >"
checks 0 "on n1 < $copy; if changed '/etc' or changed '/etc/app/conf' < run 'touch x' > >"
checks 0 "verb write() < $copy >; verb handle() < $handler >; on n1 < write; handle >"
checks 0 "on n1 < for turn in [a b] < note \$turn; $handler; $copy > >"
checks 0 "on n1 < finally < $handler >; $copy >"

# A path that the inventory lacks is no reason to skip the reload.
echo new >unknown-source
echo "on n1 < copy 'unknown-source' to '$PWD/unknown-target'; if changed \$node.nowhere < run 'true' > >" >unknown.runbook
printf '%s\n' '[groups]' 'second = "n2"' '[variables.second]' 'nowhere = "/etc"' >>cluster.toml
ends 1 run unknown
[ ! -e unknown-target ] || fail "the copy was committed"
