echo new >new
for mode in 640 0600 4755 u=rw,go=r u+x go-rwx a+X a=rX g=u +x -w =r u+s,g+s o+t ug=rw-w+x o= a-x,u+X; do
    for had in 644 751; do
        echo new >expected; echo new >there; chmod "$had" expected there
        chmod -- "$mode" expected 2>/dev/null || true
        copy new "n1:$PWD/there" --mode="$mode"
        has_mode there "$(stat -c %a expected)"
        rm -f expected there
    done
done
copy new "n1:$PWD/there" --mode u+x; has_mode there 744
copy new "n1:$PWD/there" --mode u+x; says 'unchanged on n1'
for mode in 888 17777 rw u+q 'u=rw,' z+x; do
    ends 1 copy --yes new "n1:$PWD/there" --mode="$mode"; says 'is not a valid mode'; has_mode there 744
done
