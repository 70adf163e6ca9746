mkdir -p tree/inner; echo a >tree/inner/key; echo b >open; echo c >key; echo d >tool
chmod 600 key tree/inner/key; chmod 4755 tool
echo "on n1 < fetch '$PWD/key' to 'got'; fetch '$PWD/open' to 'got'; fetch '$PWD/tool' to 'got'; fetch '$PWD/tree' to 'got' >" >it.runbook
rm -rf got; mkdir -p got/n1; echo earlier >got/n1/key; chmod 755 tree/inner
quorate run it.runbook >said 2>&1 || fail 'the run fails'
has_mode got/n1/key 600; has_mode got/n1/open 644; has_mode got/n1/tool 755; has_mode got/n1/tree/inner/key 600
chmod 700 tree/inner
quorate run it.runbook >said 2>&1 || fail 'the run fails'
has_mode got/n1/tree/inner 700
