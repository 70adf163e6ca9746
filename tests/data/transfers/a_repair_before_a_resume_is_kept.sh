echo new >file
ends 1 copy --yes file "n1:$PWD/folder/"
mkdir folder; echo mine >folder/file; chmod 600 folder/file; setfattr -n user.origin -v wiki folder/file
ends 0 resume --yes
has_text folder/file new; has_mode folder/file 600
equal "$(getfattr --only-values -n user.origin folder/file)" wiki

# So is a repair of the source.
ends 1 copy --yes file "n1:$PWD/other/"
mkdir other; echo newer >file
ends 0 resume --yes
has_text other/file newer
no_leftovers
