# shellcheck shell=sh
mkdir logs
touch logs/a.log logs/b.log
ends 0 fetch 'n1:logs/[^a]*.log' got
equal "$(ls got/n1)" b.log
