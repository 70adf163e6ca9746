use super::{CommandText, read_command};

fn is_readable(text: &str) -> bool {
    read_command(&CommandText::given(text, 0)).unreadable.is_none()
}

/// `dash -n` says the same of each of them.
#[test]
fn what_sh_reads_is_read() {
    let good = [
        "",
        " ",
        "# it's a comment",
        "a;",
        "a & b",
        "a &&\n b ||\n c",
        "a \\\n b",
        "echo a\\",
        "a\r\nb",
        ">x 2>&1 <y",
        "exec 3>&- 4<&0",
        "x='a b' y= a",
        "for x do echo $x; done",
        "for x in; do echo; done",
        "for x in a b\ndo\necho $x\ndone",
        "case x in esac",
        "case $x in (a|b) ;; *) c;; esac",
        "echo $(case x in x) echo y;; esac)",
        "if ! a; then b; elif c; then d; else e; fi",
        "while :; do break; done; until a; do b; done",
        "f() { a; }; g() ( b ); f",
        "{ a; } 2>&1 | (b; c)",
        "((a); b)",
        "echo {} { } [[ ]] !x a#b =a ~/x if fi",
        "find . -exec x {} \\;",
        "awk '{print $1}' x",
        "echo \"${x#\"a\"}\" ${x%%[!a]*} ${x:?no} ${#x} $# $@ $$ $! $-",
        "echo $((1 + (2 << 3))) `echo \\`date\\``",
        "cat <<EOF\n$x $(date) it's\nEOF",
        "cat <<'EOF'\nit's $( not\nEOF\n",
        "cat <<-A <<B\n\ta\n\tA\nb\nB",
        "cat <<EOF\nwithout an end",
        "[ a \\< b ] && [ a = b -a ! -e c ]",
        "sed 's/;/|/;s/\"/'\"'\"'/' x",
    ];
    for text in good {
        assert!(is_readable(text), "{text}");
    }
    let bad = [
        "echo 'a",
        "echo \"a",
        "echo `a",
        "echo $(a",
        "a |",
        "a &&",
        "&& a",
        "a;;",
        "; a",
        "a )",
        "( a",
        "{ a",
        "fi",
        "}",
        "a >",
        "if a; fi",
        "if a; then b",
        "while a; do b",
        "case x",
        "for x in a; b",
    ];
    for text in bad {
        assert!(!is_readable(text), "{text}");
    }
}

#[test]
fn large_texts_are_read_in_their_time() {
    let data = "{\"a\":{\"b\":[1,{\"c\":2}]}},".repeat(4_000);
    assert!(is_readable(&format!("curl -d '{data}' http://x/y")));
    assert!(is_readable(&format!("cat <<'E'\n{data}\nE")));
    assert!(is_readable(&"a b; ".repeat(20_000)));
    assert!(!is_readable(&"{a,".repeat(40_000)));
    assert!(!is_readable(&"( ".repeat(60_000)));
}
