# shellcheck shell=sh
# Each row: the mode of the source, that of the old file, and what a folder's file must have afterwards.
rows='644:600:600 644:640:640 666:644:644 664:664:664 600:644:600 755:644:755 755:600:700 644:755:644 644:444:444 777:750:750'
mkdir -p site/open node/site
for row in $rows; do
    old=${row#*:}
    echo new >"site/$row"; chmod "${row%%:*}" "site/$row"
    echo old >"node/site/$row"; chmod "${old%:*}" "node/site/$row"
done
echo new | tee site/open/script >site/was-link; chmod 777 site/open site/open/script site/was-link
ln -s nowhere node/site/was-link
copy site "n1:$PWD/node/"
for row in $rows; do has_text "node/site/$row" new; has_mode "node/site/$row" "${row##*:}"; done
for new in open open/script was-link; do has_mode "node/site/$new" 755; done
copy site "n1:$PWD/node/"; says 'unchanged on n1'

copy site/open/script "n1:$PWD/node/single"; has_mode node/single 755
copy site/open/script "n1:$PWD/node/asked" --mode 666; has_mode node/asked 666
no_leftovers
