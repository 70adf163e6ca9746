mkdir live archive; echo key >archive/key; ln -s key archive/own; ln -s ../archive/key live/key
ends 0 fetch "n1:$PWD/archive" out; omits archive/own
ends 0 fetch "n1:$PWD/live" out; says live/key

copy archive/key "n1:$PWD/*.conf"; says pattern

echo "on n1 < run 'cd $PWD && tar -c archive && tar -c live' output-file=both/ >" >two.runbook
ends 0 run --yes two.runbook
has_text both/live/key key
