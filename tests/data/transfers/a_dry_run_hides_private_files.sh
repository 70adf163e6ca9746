mkdir keys node node/keys
for modes in '600 644' '644 640' '600 600'; do
    echo NEW-SECRET >keys/key; echo OLD-SECRET >node/keys/key
    chmod "${modes% *}" keys/key; chmod "${modes#* }" node/keys/key
    for source in keys keys/key; do
        target=n1:$PWD/node/$source
        for format in human json; do ends 0 copy --dry-run --format $format $source "$target"; omits SECRET; done
        says 'is private'
        ends 0 copy --dry-run --show-private $source "$target"; says +NEW-SECRET; says -OLD-SECRET
    done
done
chmod 644 keys/key
ends 0 copy --dry-run keys/key "n1:$PWD/fresh" --mode 600; omits SECRET
echo "on n1 < copy 'keys' to '$PWD/node/' >" >it.runbook
ends 0 run it.runbook --dry-run -v; omits SECRET
